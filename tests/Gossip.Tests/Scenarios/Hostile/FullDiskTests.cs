using System.Diagnostics;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Protocol;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Hostile;

/// <summary>
/// What does a node do on a disk that is really full? It says so, serves, and recovers.
/// </summary>
[Slow]
public sealed class FullDiskTests
{
    private const string MountsATmpfs = """
        cd "$(mktemp -d)"; trap 'rm -r "$PWD"' EXIT
        mkdir mount; mount -t tmpfs -o size=1m tmpfs mount; umount mount
        """;

    [ShellFact(MountsATmpfs)]
    [Row("E2")]
    [Row("D4")]
    public async Task A_full_disk_refuses_writes_by_name_and_the_node_recovers_by_itself()
    {
        await using var cluster = new Cluster();
        using var disk = SmallDisk.Mount(cluster.DirectoryOf("small"));
        var ballast = Path.Combine(cluster.DirectoryOf("small"), "ballast");
        await File.WriteAllBytesAsync(ballast, new byte[4 << 20]);
        var small = await cluster.StartAsync("small", null);
        var peer = await cluster.StartAsync("peer", null, small);
        var keys = await small.AttachEntitiesAsync(Cluster.Topic, new KeyValue(), default);
        await Cluster.PublishAsync(small, "first");
        await Cluster.UntilAsync(
            () => Task.FromResult(small.Actors().Single().Position > 0), () => "no entities yet");
        Assert.Null(await TryPutAsync(keys, "before"));
        var acknowledged = await FillAsync(small);
        Assert.NotEmpty(acknowledged);

        // Larger than what failed: a small one fits the room that this left in the log.
        var tooMuch = new string('z', 200_000);

        // The topic and the entities' actor restart on a full disk, and may be met doing so.
        // A small commit of theirs that fits ends the fault, until the next write fails.
        await Cluster.UntilAsync(
            async () =>
            {
                Assert.Contains(
                    await TryPutAsync(keys, tooMuch),
                    new[] { "store-full", "entity-restarted" });
                return small.Status().NotReady.Any(r => r.Contains("No room is left"));
            },
            () => "the status does not name the full disk");
        Assert.NotEmpty(await Cluster.ReadAllAsync(small));
        await Siege.HoldsAsync(peer, acknowledged[^1]);
        await Cluster.PublishAsync(peer, new string('x', 100_000));

        File.Delete(ballast);
        await Cluster.UntilAsync(
            async () => await TryPublishAsync(small, "room again") is null, () => "still full");
        await Cluster.UntilAsync(
            () => Task.FromResult(small.Status().NotReady.IsEmpty),
            () => string.Join("; ", small.Status().NotReady));
        await Cluster.UntilAsync(
            async () => await TryPutAsync(keys, "after") is null, () => "no key is taken");
        var texts = 0;
        await Cluster.UntilAsync(
            async () => (texts = (await Cluster.ReadAllAsync(small)).Count)
                == (await Cluster.ReadAllAsync(peer)).Count
                && (await Cluster.StatusAsync(small)).Root
                    == (await Cluster.StatusAsync(peer)).Root,
            () => $"they differ: {texts}");
        foreach (var entry in acknowledged)
        {
            Assert.True(await Siege.HasAsync(small, entry));
        }

        // What our disk could not take is nothing against who sent it.
        Assert.Equal(PeerReputation.Unknown, small.Peers().Single().Reputation);
        Assert.Equal(ReputationLevel.Good, peer.Peers().Single().Reputation.Level);
        await cluster.StopAsync(small);
    }

    /// <summary>Why a replicated entity did not take a value; null when it did.</summary>
    private static async Task<string?> TryPutAsync(
        IReplicatedEntities<KeyValue> keys, string value)
    {
        try
        {
            var state = await keys.AskAsync<MultiValueRegister<string>>(
                "key", new KeyValueCommand.Put(value), default);
            Assert.Equal(value, Assert.Single(state.Versions).Value);
            return null;
        }
        catch (GossipException e)
        {
            return e.Code;
        }
    }

    /// <summary>Publishes until the store says that it is full.</summary>
    private static async Task<List<EntryId>> FillAsync(GossipNode node)
    {
        var acknowledged = new List<EntryId>();
        var text = new string('y', 100_000);
        for (var i = 0; i < 200; i++)
        {
            try
            {
                acknowledged.Add((await Cluster.PublishAsync(node, text))[0].Entry);
            }
            catch (GossipException e)
            {
                Assert.Equal("store-full", e.Code);
                return acknowledged;
            }
        }

        throw new InvalidOperationException("20 MB did not fill a disk of 8 MB.");
    }

    private static async Task<string?> TryPublishAsync(GossipNode node, string text)
    {
        try
        {
            await Cluster.PublishAsync(node, text);
            return null;
        }
        catch (GossipException e)
        {
            return e.Code;
        }
    }

    /// <summary>A disk of 8 MB in memory.</summary>
    private sealed class SmallDisk : IDisposable
    {
        private readonly string _path;

        private SmallDisk(string path) => _path = path;

        public static SmallDisk Mount(string path)
        {
            Directory.CreateDirectory(path);
            Assert.True(
                Run("mount", "-t", "tmpfs", "-o", "size=8m,mode=700", "tmpfs", path),
                $"Could not mount a tmpfs at {path}.");
            return new(path);
        }

        public void Dispose() => Run("umount", "-l", _path);

        private static bool Run(string program, params string[] arguments)
        {
            using var process = Process.Start(
                new ProcessStartInfo(program, arguments) { RedirectStandardError = true })!;
            process.WaitForExit();
            return process.ExitCode == 0;
        }
    }
}
