using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Nodes;

/// <summary>Memory topics and requests work while the store cannot record a join.</summary>
[Row("G50")]
public sealed class DeferredJoinTests : IAsyncLifetime
{
    private const string Live = "memory:live";
    private const string Prices = "prices";

    private static readonly GossipRequestOptions Patient =
        new() { Timeout = TimeSpan.FromMinutes(2), ResponderWait = TimeSpan.FromMinutes(2) };

    private readonly Cluster _cluster = new(onDisk: false);
    private readonly OutageStore _store = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _store.Recover();
        await _cluster.DisposeAsync();
        await _store.DisposeAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_first_use_works_in_an_outage_and_is_stored_afterwards(bool hangs)
    {
        var other = await _cluster.StartAsync("other", null);
        await other.StartResponderAsync<string, string>(
            Prices, (request, _) => Task.FromResult($"{request.Value}!"));
        await other.PublishAsync("memory:news", "theirs");
        var node = await _cluster.StartAsync("node", null, _store, other);
        _store.Fail(hangs);

        Assert.Equal("a!", await node.RequestAsync<string, string>(Prices, "a", Patient));
        Assert.Equal("theirs", await ReadFirstAsync(node, "memory:news"));

        // The backplanes wait for this before they pass on any message.
        Assert.True(await node.WaitForCatchUpAsync("memory:news").WaitAsync(Patient.Timeout));
        await node.PublishAsync(Live, "ours");
        Assert.Equal("ours", await ReadFirstAsync(other, Live));

        _store.Recover();
        string[] used = [Prices, Live, "memory:news"];
        await Cluster.UntilAsync(
            async () => !used.Except(await ListStoredAsync()).Any(),
            () => "The joins are not stored.");
        Assert.Equal("b!", await node.RequestAsync<string, string>(Prices, "b", Patient));
    }

    [Fact]
    public async Task An_explicit_join_succeeds_only_when_it_is_stored()
    {
        var node = await _cluster.StartAsync("node", null, _store);
        var topic = TopicRef.Public(new(Live));
        _store.Fail(hangs: false);

        await Assert.ThrowsAsync<GossipException>(() => node.JoinAsync(topic));
        _store.Recover();
        await node.JoinAsync(topic);

        Assert.Contains(Live, await ListStoredAsync());
    }

    [Fact]
    public async Task A_topic_that_is_left_before_its_join_is_stored_stays_left()
    {
        var parts = new GossipDependencies
        {
            Store = _store,
            DecorateJob = job => job.Name == "deferred-joins"
                ? job with { FirstDelay = TimeSpan.FromDays(1) }
                : job,
        };
        await using var node = await GossipNode.StartAsync(
            new() { Listen = null, AllowInMemory = true },
            parts, new LoggedWarnings(), TimeProvider.System);
        _store.Fail(hangs: false);
        await node.PublishAsync(Live, "ours");
        _store.Recover();

        await node.LeaveTopicAsync(Live, force: true);
        await node.DeferredJoins.FinishAllAsync(default);

        Assert.DoesNotContain(Live, await ListStoredAsync());
    }

    private static async Task<string> ReadFirstAsync(GossipNode node, string topic)
    {
        using var deadline = new CancellationTokenSource(Patient.Timeout);
        return await node
            .SubscribeAsync<string>(topic, new() { Start = StartAt.Beginning }, deadline.Token)
            .Select(message => message.Value).FirstAsync();
    }

    private async Task<IEnumerable<string>> ListStoredAsync() =>
        (await _store.TopicsAsync(default)).Select(topic => topic.Name.Value);

    private sealed class OutageStore() : DelegatingStore(new MemoryStore())
    {
        private readonly TaskCompletionSource _recovered =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        private volatile bool _isDown;
        private bool _hangs;

        public override string? Fault => _isDown ? "The database is down." : null;

        public void Fail(bool hangs) => (_hangs, _isDown) = (hangs, true);

        public void Recover()
        {
            _isDown = false;
            _recovered.TrySetResult();
        }

        public override async Task JoinAsync(
            TopicRef topic, TopicCommit? first, CancellationToken stop)
        {
            if (_isDown)
            {
                await (_hangs ? _recovered.Task : Task.CompletedTask);
                throw new StoreException(StoreFault.Io, "The database is down.");
            }

            await base.JoinAsync(topic, first, stop);
        }
    }
}
