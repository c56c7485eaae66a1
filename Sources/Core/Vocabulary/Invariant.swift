/// Stops debug builds, and the development build in which the tests and the simulator run, if `condition` is false.
/// Other builds do not evaluate it. Use `precondition` for a cheap check that protects stored data.
///
/// No input from a client, a peer or a damaged file may be able to break either (rule H1).
@inlinable @inline(__always)
package func invariant(
    _ condition: @autoclosure () -> Bool, _ message: @autoclosure () -> String,
    file: StaticString = #fileID, line: UInt = #line
) {
    #if MUTANTS || DEBUG
    if !condition() { fatalError(message(), file: file, line: line) }
    #endif
}
