using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Entities;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Tests.Groups;

namespace Gossip.Tests.Nodes;

/// <summary>The memory that unfinished publishes may take, while the store does not answer.
/// </summary>
[Row("G55")]
public sealed class PublishBudgetTests : IAsyncLifetime
{
    private const int Budget = 1_000_000;
    private const int Calls = 200;

    private static readonly string Text = new('x', 20_000);

    private readonly Cluster _cluster = new(onDisk: false);
    private readonly HeldStore _store = new();
    private GossipNode _node = null!;

    public async Task InitializeAsync()
    {
        _node = await _cluster.StartAsync("a", null, _store);
        _node.PublishBudget.BytesMax = Budget;
    }

    public async Task DisposeAsync()
    {
        _store.Release();
        await _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData("one")]
    [InlineData("many")]
    [InlineData("batch")]
    [InlineData("bytes")]
    [InlineData("entry")]
    [InlineData("id")]
    [InlineData("delayed")]
    [InlineData("latest")]
    [InlineData("latest batch")]
    [InlineData("entity")]
    public async Task A_flood_is_refused_at_once_until_the_earlier_calls_have_ended(string way)
    {
        var publish = await OpenAsync(way);
        await publish(-1);
        _store.Hold();

        var calls = Enumerable.Range(0, Calls).Select(publish).ToList();

        var refused = calls.FindAll(IsRefused);
        Assert.InRange(Calls - refused.Count, Budget / Text.Length / 3, Budget / Text.Length * 1.5);
        Assert.Contains(_node.Problems.Read(), p => p.Code == NodeProblemCodes.PublishesRefused);
        _store.Release();
        await Task.WhenAll(calls.Except(refused));
        await publish(Calls);
        await GroupRig.UntilAsync(() => _node.PublishBudget.Bytes == 0, () => "Bytes are left.");
    }

    [Fact]
    public async Task A_batch_that_is_larger_than_the_budget_fits_and_shuts_nobody_out()
    {
        _store.Hold();

        var batch = _node.PublishManyAsync("news", Enumerable.Repeat(Text, Calls));
        var other = _node.PublishAsync("news", Text);

        _store.Release();
        await Task.WhenAll(batch, other);
        Assert.Equal(Calls + 1, (await Cluster.ReadAllAsync(_node)).Count);
        Assert.DoesNotContain(
            _node.Problems.Read(), p => p.Code == NodeProblemCodes.PublishesRefused);
    }

    [Fact]
    public async Task Paced_writes_count_but_are_not_refused_and_neither_is_a_single_caller()
    {
        _store.Hold();
        var relayed = Enumerable.Range(0, Calls)
            .Select(_ => _node.PublishAsync("news", Text, PublishOptions.Paced)).ToList();

        var (first, second) = (_node.PublishAsync("news", "a"), _node.PublishAsync("news", "b"));

        Assert.True(IsRefused(second));
        _store.Release();
        await Task.WhenAll([.. relayed, first]);
    }

    [Fact]
    public async Task A_canceled_call_counts_until_its_commit_has_ended()
    {
        _store.Hold();
        Task call;
        var count = 0;
        do
        {
            using var stop = new CancellationTokenSource();
            call = _node.PublishAsync("news", Text, stop.Token);
            await stop.CancelAsync();
            await Assert.ThrowsAnyAsync<Exception>(() => call);
        }
        while (!IsRefused(call) && ++count < Calls);

        Assert.InRange(count, 1, Budget / Text.Length);
        _store.Release();
        await GroupRig.UntilAsync(() => _node.PublishBudget.Bytes == 0, () => "Bytes are left.");
    }

    [Fact]
    public async Task During_a_flood_handlers_and_delayed_messages_are_not_refused()
    {
        await _node.PublishAsync("flood", "first");
        await _node.PublishAsync("news", "order", new() { Delay = TimeSpan.FromMilliseconds(200) });
        _store.Hold(_node.Find(new("flood"))!.Value.Id);
        var flood = Enumerable.Range(0, Calls).Select(_ => _node.PublishAsync("flood", Text))
            .ToList();
        var rig = new GroupRig
        {
            Before = async (_, stop) =>
            {
                await _node.PublishAsync("bills", "bill", stop);
                await _node.PublishAsync("bills", "receipt", stop);
            },
        };

        await rig.JoinAsync(_node, "a", GroupRig.Options with { MaxAttempts = 1 });

        await rig.FinishedAsync(1, _node);
        Assert.True(IsRefused(flood[^1]) && IsRefused(_node.PublishAsync("flood", "late")));
        _store.Release();
        await Task.WhenAll(flood.Where(call => !IsRefused(call)));
    }

    private static bool IsRefused(Task call) =>
        call.Exception?.InnerException is GossipException { Code: GossipErrorCodes.PublishesFull };

    private async Task<Func<int, Task>> OpenAsync(string way)
    {
        var bytes = new byte[Text.Length];
        var values = await _node.OpenLatestAsync<string>("prices");
        var notes = await _node.AttachEntitiesAsync(new("notes"), new Notebook());
        return way switch
        {
            "one" => _ => _node.PublishAsync("news", Text),
            "many" => _ => _node.PublishManyAsync("news", [Text]),
            "batch" => _ => _node.PublishBatchAsync("news", [OutgoingMessage.Of(Text)]),
            "bytes" => _ => _node.PublishAsync(Cluster.Topic, bytes),
            "entry" => _ => _node.PublishAsync(Cluster.Topic, [new Payload(bytes)]),
            "id" => i => _node.PublishAsync("news", Text, new() { MessageId = $"{i}" }),
            "delayed" => _ => _node.PublishAsync("news", Text, new() { Delay = new(1, 0, 0) }),
            "latest" => i => values.PutAsync($"{i}", Text),
            "latest batch" => i => values.WriteAsync([LatestWrite.Put($"{i}", Text)]),
            _ => i => notes.AskAsync<object>(new EntityCommand("book", new Noted(Text))),
        };
    }

    [EventName("noted")]
    private sealed record Noted(string Text);

    private sealed record Notes(int Count);

    private sealed class Notebook : ReplicatedEntity<Noted, Noted, Notes>
    {
        protected internal override Notes Empty { get; } = new(0);

        protected internal override Decision Decide(Notes state, Noted command) => Store(command);

        protected internal override Notes Apply(Notes state, Noted change, EventContext context) =>
            new(state.Count + 1);
    }

    private sealed class HeldStore() : DelegatingStore(new MemoryStore())
    {
        private volatile TaskCompletionSource? _held;
        private TopicId? _only;

        public void Hold(TopicId? only = null) =>
            (_only, _held) = (only, new(TaskCreationOptions.RunContinuationsAsynchronously));

        public void Release() => _held?.TrySetResult();

        public override async Task CommitAsync(
            TopicCommit commit, long generation, CancellationToken stop)
        {
            if (_held is { } held && (_only is null || _only == commit.Topic))
            {
                await held.Task;
            }

            await base.CommitAsync(commit, generation, stop);
        }
    }
}
