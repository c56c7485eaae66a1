/// A full binary tree in an array (RFC 9420, appendix C). Leaf `i` is node `2 * i`, and a leaf count is a power of two.
enum TreeMath {
    static func isLeaf(_ node: Int) -> Bool { node & 1 == 0 }

    static func root(leafCount: Int) -> Int { leafCount - 1 }

    static func left(_ node: Int) -> Int { node - width(node) / 2 }

    static func right(_ node: Int) -> Int { node + width(node) / 2 }

    static func parent(_ node: Int) -> Int { (node | width(node)) & ~(2 * width(node)) }

    static func sibling(_ node: Int) -> Int { node ^ (2 * width(node)) }

    static func leaves(below node: Int) -> Range<Int> {
        let first = (node + 1 - width(node)) / 2
        return first..<first + width(node)
    }

    /// The ancestors of `node`, from its parent to the root.
    static func directPath(_ node: Int, leafCount: Int) -> [Int] {
        var path: [Int] = []
        var node = node
        while width(node) < leafCount {
            node = parent(node)
            path.append(node)
        }
        return path
    }

    /// The number of leaves in the node's subtree.
    private static func width(_ node: Int) -> Int { 1 << (~node).trailingZeroBitCount }
}
