import Testing

@testable import NodeConfig

@Suite struct CacheSizesTests {
    @Test(arguments: [(240, 40), (512, 80), (4_096, 80), (64_000, 640), (4 << 20, 20_480)])
    func defaultCacheSizesScaleWithMemory(megabytes: Int, cache: Int) {
        let sizes = CacheSizes(memoryBytes: megabytes << 20)
        #expect(sizes.cacheBytes == cache << 20)
    }

    @Test(
        arguments: [
            ([:], 1_000),
            (["/proc/self/cgroup": "0::/\n", "/sys/fs/cgroup/memory.max": "max\n"], 1_000),
            (["/proc/self/cgroup": "0::/\n", "/sys/fs/cgroup/memory.max": "300\n"], 300),
            (
                [
                    "/proc/self/cgroup": "0::/system.slice/martlet.service\n",
                    "/sys/fs/cgroup/system.slice/memory.max": "200\n",
                    "/sys/fs/cgroup/system.slice/martlet.service/memory.max": "max\n",
                ], 200
            ),
            (
                [
                    "/proc/self/cgroup": "5:cpu:/a\n4:memory:/docker/1f\n",
                    "/sys/fs/cgroup/memory/memory.limit_in_bytes": "100\n",
                ], 100
            ),
        ] as [([String: String], Int)])
    func availableMemoryRespectsTheContainersLimit(files: [String: String], bytes: Int) {
        #expect(CacheSizes.availableMemory(physical: 1_000) { files[$0] } == bytes)
    }

    @Test func settingsOverrideTheDefaults() throws {
        let flags = [
            "data_dir": "d", "insecure": "true", "limits.cache_bytes": "2097152",
        ]
        let sizes = try NodeConfiguration.load(file: nil, flags: flags).caches
        #expect(sizes.cacheBytes == 2 << 20)
    }
}
