namespace Gossip.Benchmarks.Cluster;

/// <summary>
/// Nodes in network namespaces of their own, on one bridge inside <see cref="OwnNetwork"/>: no
/// packet leaves the run, and all of it ends with its processes.
/// </summary>
internal sealed class BridgedHosts(NodeCluster cluster)
{
    public IEnumerable<int> All => Enumerable.Range(0, cluster.Nodes.Count);

    /// <summary>The value of the setting <c>transport</c>.</summary>
    public string Transport { get; init; } = "tcp";

    /// <summary>Whether the other nodes accept no connections, as behind a NAT.</summary>
    public bool OnlyFirstListens { get; init; }

    /// <exception cref="BenchmarkException">Rights or programs are missing.</exception>
    public async Task StartAsync(int count)
    {
        if (!OwnNetwork.IsOwn || !Tool.Exists("nft"))
        {
            throw new BenchmarkException("This case needs root, iproute2 and nftables.");
        }

        // The namespace may still have the bridge and the NAT of an earlier cluster.
        await Tool.RunAsync(
            "nft flush ruleset; ip link show lan > /dev/null || ip link add lan up type bridge");
        for (var host = 0; host < count; host++)
        {
            var node = cluster.Launch(["unshare", "--net", .. NodeCluster.NodeCommand]);
            await node.AskAsync("ping"); // Once it answers, its namespace is there.
            await Tool.RunAsync(
                $"ip link delete port{host} 2> /dev/null || true; "
                + $"ip link add port{host} up master lan type veth peer name eth0 netns {node.Id}");
            await RunAsync(host, $"ip address add {AddressOf(host)}/24 dev eth0");
            await RunAsync(host, "ip link set eth0 up gso_max_segs 1"); // Packets as on a wire.
            node.Transport = Transport;
            await cluster.OpenAsync(
                node, OnlyFirstListens && host > 0 ? "" : $"{AddressOf(host)}:7700");
        }

        await cluster.ConnectedAsync();
    }

    /// <summary>A host silently loses this share of the packets that come to it.</summary>
    public Task LoseAsync(int host, int percent) =>
        DropAsync(host, $"numgen random mod 100 < {percent}");

    /// <summary>A host hears nothing of these others; they still hear it.</summary>
    public Task BlockAsync(int host, IEnumerable<int> others) =>
        DropAsync(host, $"ip saddr {{ {string.Join(", ", others.Select(AddressOf))} }}");

    public Task LimitAsync(int host, int kilobits) => RunAsync(
        host, $"tc qdisc replace dev eth0 root tbf rate {kilobits}kbit burst 4kb latency 200ms");

    /// <summary>From now on, a NAT on the bridge shows a host under another address.</summary>
    public async Task RebindAsync(int host)
    {
        var (inside, outside) = (AddressOf(host), AddressOf(host + 100));
        await RunAsync(host, $"ip address add {outside}/24 dev eth0"); // It answers ARP for it.
        await Tool.RunAsync($$"""
            nft 'add table bridge nat
                add chain bridge nat rebind { type filter hook prerouting priority 0; }
                add rule bridge nat rebind ip daddr {{inside}} drop
                add rule bridge nat rebind ip saddr {{inside}} ip saddr set {{outside}}
                add rule bridge nat rebind ip daddr {{outside}} ip daddr set {{inside}}'
            """);
    }

    /// <summary>Takes the carrier from a host's link, or gives it back.</summary>
    public static Task SetLinkAsync(int host, bool isUp) =>
        Tool.RunAsync($"ip link set port{host} {(isUp ? "up" : "down")}");

    /// <summary>Ends all faults of a host.</summary>
    public async Task HealAsync(int host)
    {
        await RunAsync(host, "nft flush ruleset");
        await RunAsync(host, "tc qdisc replace dev eth0 root pfifo");
        await SetLinkAsync(host, isUp: true);
    }

    private static string AddressOf(int host) => $"10.9.0.{host + 1}";

    private Task DropAsync(int host, string match) => RunAsync(
        host,
        "nft 'add table ip faults; add chain ip faults in { type filter hook input priority 0; }; "
        + $"add rule ip faults in {match} drop'");

    private Task RunAsync(int host, string command) =>
        Tool.RunAsync($"nsenter --net --target {cluster.Nodes[host].Id} {command}");
}
