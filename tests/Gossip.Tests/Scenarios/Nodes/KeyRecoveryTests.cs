using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text;
using Gossip.Actors;
using Gossip.Actors.Api.Maintenance;
using Gossip.Actors.Entities;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Storage;
using Gossip.Actors.Transport;

namespace Gossip.Tests.Nodes;

/// <summary>Publish keys after a restore, a lost disk, or a change of an actor's name.</summary>
[Trait("Row", "G12")]
[Slow]
public sealed class KeyRecoveryTests : IAsyncLifetime, IDisposable
{
    private static readonly CancellationToken Go = CancellationToken.None;
    private static readonly TopicName Answers = new("answers");

    private readonly LoggedWarnings _warnings = new();
    private readonly Cluster _cluster;

    public KeyRecoveryTests() => _cluster = new(new MemoryNetwork())
    {
        Logs = _warnings,
        Tune = (_, options) => options with { Topics = [Cluster.Topic, Answers] },
    };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    public void Dispose() => _warnings.Dispose();

    [Fact]
    public async Task After_a_restore_neither_a_retry_nor_a_replayed_actor_publishes_again()
    {
        var peer = await _cluster.StartAsync("peer", null);
        var node = await _cluster.StartAsync("a", null, peer);
        await Cluster.PublishAsync(node, "one");
        var backup = _cluster.DirectoryOf("backup.tar");
        GossipBackup.Write(_cluster.DirectoryOf("a"), backup, null, Go);
        var first = await PublishAsync(node, "order-17", "two");
        await AnswerAsync(node, "scribe", "first", entries: 2);
        await Cluster.CompareAsync(node, 1);
        await _cluster.StopAsync(node);
        var address = peer.Address;
        await _cluster.StopAsync(peer);
        Directory.Delete(_cluster.DirectoryOf("a"), recursive: true);
        GossipBackup.Restore(backup, _cluster.DirectoryOf("a"), null, Go);

        // Only the first start detects the restore.
        await _cluster.StopAsync(await _cluster.StartAsync("a", Patient));

        // The actor has its first entry, and the client retries, before any peer is connected.
        node = await _cluster.StartAsync("a", Patient);
        var retry = PublishAsync(node, "order-17", "two");
        var calls = new ConcurrentQueue<string>();
        var answered = AnswerAsync(node, "scribe", "second", entries: 2, calls);
        await Cluster.UntilAsync(() => Task.FromResult(!calls.IsEmpty), () => "no entry");
        await _cluster.StartAsync("peer", o => o with { Listen = address }, node);
        await answered;

        Assert.Equal(first.Select(Place), (await retry).Select(Place));
        var conflict = await Assert.ThrowsAsync<GossipException>(
            () => PublishAsync(node, "order-17", "other"));
        Assert.Equal("key-conflict", conflict.Code);
        Assert.Equal(["one", "two"], await Cluster.ReadAllAsync(node));
        Assert.Equal(2, (await node.ReadAsync(Answers, 0, 10, Go)).Length);
        Assert.Empty(_warnings.With("has not caught up"));
    }

    [Fact]
    public async Task After_a_lost_disk_an_actor_does_not_publish_again_but_other_nodes_do()
    {
        var peer = await _cluster.StartAsync("peer", null);
        var node = await _cluster.StartAsync("a", null, peer);
        await PublishAsync(node, "order-17", "one");
        await AnswerAsync(node, "scribe", "first", entries: 1);
        await Cluster.CompareAsync(node, 1);
        await _cluster.StopAsync(node);
        Directory.Delete(_cluster.DirectoryOf("a"), recursive: true);

        node = await _cluster.StartAsync("a", Patient, peer);
        await AnswerAsync(node, "scribe", "second", entries: 1);
        await Cluster.CompareAsync(node, 1);
        Assert.Single(await node.ReadAsync(Answers, 0, 10, Go));

        await PublishAsync(peer, "order-17", "one");
        Assert.Equal(["one", "one"], await Cluster.ReadAllAsync(peer));
    }

    [Fact]
    public async Task A_restored_node_without_peers_warns_and_publishes()
    {
        var node = await _cluster.StartAsync("a", null);
        await Cluster.PublishAsync(node, "one");
        var backup = _cluster.DirectoryOf("backup.tar");
        GossipBackup.Write(_cluster.DirectoryOf("a"), backup, null, Go);
        GossipBackup.Restore(backup, _cluster.DirectoryOf("b"), null, Go);
        node = await _cluster.StartAsync("b", o => WithTimeout(o, TimeSpan.FromSeconds(0.1)));

        await PublishAsync(node, "order-17", "two");

        Assert.Single(_warnings.With("Topic news has not caught up"));
    }

    [Fact]
    public async Task A_start_without_evidence_of_a_restore_does_not_wait_for_the_timeout()
    {
        var node = await _cluster.StartAsync("a", null);
        string[] unreachable = ["peer:99"];
        foreach (var bootstrap in new[] { [], unreachable })
        {
            await _cluster.StopAsync(node);

            // As on a system that does not report when a file changed.
            var epochs = new EpochFile(_cluster.DirectoryOf("a"));
            epochs.Write(epochs.Read()!);
            node = await _cluster.StartAsync("a", o => o with { Bootstrap = bootstrap });

            await PublishAsync(node, $"order-{bootstrap.Length}", "one");
        }

        Assert.Equal(2, _warnings.With("may lack recent writes").Length);
        Assert.Empty(_warnings.With("has not caught up"));
    }

    [Fact]
    public async Task The_hash_of_a_key_in_an_entry_depends_on_a_secret_of_its_author()
    {
        var hashes = new List<UInt128>
        {
            PublishKeyMarks.HashOf(default, TopicId.OfPublic(Cluster.Topic), new("order-17")),
        };
        for (var i = 0; i < 2; i++)
        {
            var node = await _cluster.StartAsync($"n{i}", o => o with { DataDirectory = null });
            await PublishAsync(node, "order-17", "one");
            var entry = Assert.Single(await node.ReadAsync(Cluster.Topic, 0, 10, Go)).Entry;
            hashes.Add(Assert.Single(PublishKeyMarks.KeysIn(entry)).KeyHash);
        }

        Assert.Distinct(hashes);
    }

    [Fact]
    public async Task The_mark_of_a_restore_is_removed_after_the_longest_wait()
    {
        await using var store = await SqliteStore.OpenAsync(
            Directory.CreateDirectory(_cluster.DirectoryOf("store")).FullName, Go);
        await store.SetRecoveringKeysAsync(true);
        Assert.True(await store.IsRecoveringKeysAsync());

        var node = await _cluster.StartAsync(
            "a", o => WithTimeout(o, TimeSpan.FromMilliseconds(1)), store);

        await Cluster.UntilAsync(async () => !await store.IsRecoveringKeysAsync(), () => "marked");
        await _cluster.StopAsync(node);
    }

    [Fact]
    public async Task A_stored_actor_that_is_not_attached_again_is_reported_once()
    {
        var node = await _cluster.StartAsync("a", null);
        await Cluster.PublishAsync(node, "one");
        await AnswerAsync(node, "kept", "yes", entries: 1);
        await AnswerAsync(node, "renamed", "yes", entries: 1);

        // The key-value store starts with its first request, so nobody misses it.
        var values = await node.AttachEntitiesAsync(new TopicName("settings"), new KeyValue());
        await values.AskAsync<object>(new("theme", new KeyValueCommand.Put("dark")), default);
        for (var start = 0; start < 2; start++)
        {
            await _cluster.StopAsync(node);
            node = await _cluster.StartAsync("a", null);
            await AnswerAsync(node, "kept", "yes", entries: 1);
            node.ReportAbsentActors();

            Assert.StartsWith(
                "Topic actor news/renamed ", Assert.Single(_warnings.With("was not started")));
            Assert.Equal(start == 0 ? ["news/renamed"] : [], node.Status().AbsentActors.ToArray());
        }
    }

    private static (EntryId, int) Place(Receipt receipt) => (receipt.Entry, receipt.Index);

    private static GossipOptions Patient(GossipOptions options) =>
        WithTimeout(options, TimeSpan.FromMinutes(2));

    private static GossipOptions WithTimeout(GossipOptions options, TimeSpan timeout) =>
        options with { Times = options.Times with { KeyRecoveryTimeout = timeout } };

    private static Task<ImmutableArray<Receipt>> PublishAsync(
        GossipNode node, string key, string text) => node.PublishAsync(
        Cluster.Topic, [new Payload(Encoding.UTF8.GetBytes(text))], new() { Key = new(key) }, Go);

    /// <summary>Runs an actor that answers each entry, until it has handled so many.</summary>
    private static async Task AnswerAsync(
        GossipNode node, string name, string answer, int entries,
        ConcurrentQueue<string>? calls = null)
    {
        calls ??= new();
        await node.AttachAsync(
            Cluster.Topic, name, () => new Scribe(calls) { To = Answers, OnPayload = _ => answer },
            Go);
        await Cluster.UntilAsync(
            async () => calls.Count == entries
                && node.Actors().Single(a => a.Name == name).Position
                    == (await node.ReadAsync(Cluster.Topic, 0, entries, Go))[^1].Position,
            () => $"{calls.Count} entries; {node.Actors().Single(a => a.Name == name)}");
    }
}
