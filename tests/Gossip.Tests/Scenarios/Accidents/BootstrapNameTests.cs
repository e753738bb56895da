using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Gossip.Actors.Discovery;
using Gossip.Actors.Node.Peers;
using Gossip.Actors.Platform;
using Gossip.Actors.Platform.Files;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Tests.Accidents;

[Row("G35")]
[Slow]
public sealed class BootstrapNameTests
{
    [Fact]
    public async Task A_name_stands_for_all_its_addresses_and_is_resolved_again()
    {
        var answers = new Queue<string?>(["10.0.0.1 10.0.0.2", null, "10.0.0.2 10.0.0.3"]);
        var (time, peers) = (new FakeTimeProvider(), new Changes());
        using var stop = new CancellationTokenSource();
        var names = new BootstrapNames([HostAndPort.TryParse("gossip:7700")!.Value], time)
        {
            Resolve = (_, _) => answers.TryDequeue(out var answer) && answer is not null
                ? Task.FromResult(answer.Split(' ').Select(IPAddress.Parse).ToArray())
                : throw new SocketException(),
        };

        var running = names.RunAsync(null!, peers, stop.Token);
        await HubAndSites.UntilAsync(
            () =>
            {
                time.Advance(TimeSpan.FromSeconds(30));
                return peers.Count == 4;
            },
            "the name is resolved three times");

        Assert.Equal(
            ["+10.0.0.1:7700", "+10.0.0.2:7700", "-10.0.0.1:7700", "+10.0.0.3:7700"], peers);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public async Task A_single_replica_that_reaches_only_itself_is_ready_and_quiet()
    {
        using var log = new LoggedWarnings();
        await using var cluster = new Cluster { Logs = log };
        var address = Ports.FindAddress();

        var node = await cluster.StartAsync("a", options => options with
        {
            Listen = address,
            Bootstrap = [address.Replace("127.0.0.1", "localhost", StringComparison.Ordinal)],
        });
        await node.WaitForCatchUpAsync().WaitAsync(TimeSpan.FromMinutes(2));

        Assert.Empty(node.Status().Problems);
        Assert.Empty(log.With("localhost"));
    }

    [Fact]
    public void Only_network_file_systems_cause_a_warning()
    {
        Assert.Contains("(nfs4)", NetworkFileSystem.WarningForFormat("nfs4"));
        Assert.Null(NetworkFileSystem.WarningForFormat("ext4"));
    }

    private sealed class Changes : ConcurrentQueue<string>, IPeerAddresses
    {
        public void Discover(string address) => Enqueue($"+{address}");

        public void Vanish(string address) => Enqueue($"-{address}");
    }
}
