"""The Swift SDK and martlet.js pass the same scenario on three nodes, through a killed node and an expired token."""

import pytest

import conformance_failover


@pytest.mark.cluster(nodes=3, partitions=4)
async def test_both_sdks(cluster, tmp_path):
    await conformance_failover.run(cluster, tmp_path)
