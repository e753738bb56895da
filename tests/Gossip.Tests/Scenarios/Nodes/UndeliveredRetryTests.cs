using Gossip.Actors;
using Gossip.Actors.Api.Contracts.Serialization;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Tests.Hostile;

namespace Gossip.Tests.Nodes;

/// <summary>
/// Retries at a node that has stored the first attempt, but lacks an entry that precedes it.
/// </summary>
[Row("G24")]
public sealed class UndeliveredRetryTests : IAsyncLifetime
{
    private static readonly PublishOptions First = new() { PartitionKey = "k", MessageId = "m1" };

    private readonly Entry _cause = new Forge(P256Signer.Generate()).First("cause");
    private readonly LoggedWarnings _log = new();
    private Cluster _cluster = null!;
    private GossipNode _node = null!;
    private HostilePeer _peer = null!;
    private Entry _attempt = null!;

    public async Task InitializeAsync()
    {
        _cluster = new() { Logs = _log };
        _node = await _cluster.StartAsync("a", null);
        _peer = await HostilePeer.MeetAsync(_node);
        var payload = new Payload(
            "m1"u8.ToArray(),
            [new("content-type", ContentTypes.Text), new("partition-key", "k"),
                new("message-id", "m1")]);
        _attempt = new Forge(_peer.Keys).Write(
            1, EntryId.None, EntryFormat.EncodePayloads([payload]), header => header with
            {
                Time = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(),
                Clock = [new(_cause.Header.Log, 1, _cause.Id.Hash.Prefix)],
            });
        await _peer.PushAsync(_attempt);
        await Cluster.UntilAsync(
            async () => !(await Cluster.StatusAsync(_node)).Blocked.IsEmpty,
            () => "the first attempt is not stored");
    }

    public async Task DisposeAsync()
    {
        await _peer.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task The_retry_waits_for_the_delivery_and_writes_nothing()
    {
        var retry = _node.PublishAsync("news", "m1", First);

        // This commit ends after the retry has begun, and does not end its wait.
        await _node.PublishAsync("news", "unrelated");
        Assert.False(retry.IsCompleted);
        await _peer.PushAsync(_cause);

        Assert.Equal(($"{_attempt.Id}:0", 3), ((await retry).Id, (await retry).Position.Position));
        Assert.Equal(["unrelated", "cause", "m1"], await Cluster.ReadAllAsync(_node));
    }

    [Fact]
    public async Task If_the_wait_is_in_vain_a_copy_keeps_the_next_message_behind_it()
    {
        var impatient = First with { AcksTimeout = TimeSpan.FromMilliseconds(1) };
        var copy = await _node.PublishAsync("news", "m1", impatient);
        Assert.Equal(copy.Id, (await _node.PublishAsync("news", "m1", First)).Id);
        await _node.PublishAsync("news", "m2", First with { MessageId = "m2" });
        await _peer.PushAsync(_cause);
        await Cluster.UntilAsync(
            async () => (await Cluster.StatusAsync(_node)).Blocked.IsEmpty, () => "still blocked");
        await _node.PublishAsync("news", "end");

        Assert.Equal(["m1", "m2", "cause", "end"], await MessageIdTests.ReadToEndAsync(_node));
        Assert.Single(_log.With("stores a copy"));
        var rig = new Groups.GroupRig();
        await rig.JoinAsync(_node, "a");
        await rig.FinishedAsync(4, _node);
        Assert.Equal(["m1", "m2"], rig.Messages.Where(text => text[0] == 'm'));
    }

    [Fact]
    public async Task Other_content_is_refused_without_a_wait()
    {
        var patient = First with { AcksTimeout = TimeSpan.FromHours(1) };

        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => _node.PublishAsync("news", "other", patient).WaitAsync(TimeSpan.FromMinutes(2)));

        Assert.Equal("message-id-conflict", refusal.Code);
    }
}
