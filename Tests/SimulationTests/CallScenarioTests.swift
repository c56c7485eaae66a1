import SimulationKit
import Testing

@Suite(.slow)
struct CallScenarioTests {
    /// `ToldScenarioTests` runs the first seeds. This one shows that the scenario does what its name says.
    @Test func manyCallsEndAndSignalsArrive() {
        let result = FrequentScenario.calls.run(seed: 4)
        #expect(result.violations == [])
        for figure in ["calls_told", "calls_ended", "signals_told"] {
            #expect(result.figures[figure, default: 0] > 10, "\(figure)")
        }
    }
}
