using Gossip.Actors;
using Gossip.Actors.Messaging.Publishing;
using Gossip.Actors.Node.Frame.Calls;
using Gossip.Actors.Protocol;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Tests.Runtime;

/// <summary>Which publish calls reach their topic together, and when.</summary>
public sealed class PublishAccumulatorTests : IDisposable
{
    /// <summary>Three of them fill an entry.</summary>
    private static readonly Payload Large = new(new byte[256 * 1024]);

    private static readonly TopicId Topic = TopicId.OfPublic(new("t"));

    private readonly List<Signal.Publish> _sent = [];
    private readonly PendingCalls _calls = new();
    private readonly SemaphoreSlim _room = new(0);
    private readonly FakeTimeProvider _time = new();
    private readonly PublishAccumulator _accumulator;
    private Action _callersContinue = () => { };

    public PublishAccumulatorTests() =>
        _accumulator = new(
            new(signal => _sent.Add((Signal.Publish)signal)), _calls, _room, _time,
            TimeSpan.FromMilliseconds(5))
        {
            AfterCallers = action =>
            {
                _callersContinue();
                action();
            },
        };

    private IEnumerable<int> Sizes => _sent.Select(publish => publish.Payloads.Length);

    public void Dispose() => _room.Dispose();

    [Fact]
    public async Task A_batch_that_is_not_full_waits_until_all_before_it_are_answered()
    {
        var calls = Publish(5);
        Assert.Equal([1, 3], Sizes);

        Answer(0);
        calls.AddRange(Publish(1));
        Assert.Equal([1, 3], Sizes);

        Answer(1);
        Assert.Equal([1, 3, 2], Sizes);

        Answer(2);
        Assert.Equal([0, 0, 1, 2, 0, 1], (await Task.WhenAll(calls)).Select(r => r.Index));
        Assert.Equal(6, _room.CurrentCount);
        Publish(1);
        Assert.Equal([1, 3, 2, 1], Sizes);
    }

    [Fact]
    public async Task What_waits_behind_a_batch_that_fails_is_never_sent()
    {
        var calls = Publish(5);

        _calls.Fail(_sent[0].Call, new GossipException("store-full", "full"));
        Answer(1);

        await Assert.ThrowsAsync<GossipException>(() => Task.WhenAll(calls));
        Assert.Equal([true, false, false, false, true], calls.Select(call => call.IsFaulted));
        Publish(1);
        Assert.Equal([1, 3, 1], Sizes);
    }

    [Fact]
    public void A_caller_that_publishes_again_joins_those_that_waited()
    {
        Publish(2);
        _callersContinue = () => Publish(1);

        Answer(0);

        Assert.Equal([1, 2], Sizes);
    }

    // These run in the pool: xunit's context would keep continuations from running inline.
    [Fact]
    public Task Early_pushes_wait_for_the_callers_that_a_peer_is_about_to_answer() => Task.Run(() =>
    {
        var acknowledged = new TaskCompletionSource<int>();
        var caller = new CallerWatch();
        _ = PublishAgainAsync(caller.Follow(acknowledged.Task));
        CommitWithOneWaiting(caller.Continued, milliseconds: 1);
        Assert.Equal([1], Sizes);

        acknowledged.SetResult(0);

        Assert.Equal([1, 2], Sizes);

        async Task PublishAgainAsync(Task first)
        {
            await first;
            PublishEarly(Task.CompletedTask);
        }
    });

    [Theory]
    [InlineData(1, 2)]
    [InlineData(100, 5)]
    public Task A_slow_peer_delays_them_by_two_commits_and_never_beyond_the_limit(
        int commit, int delay) => Task.Run(() =>
    {
        CommitWithOneWaiting(new TaskCompletionSource().Task, commit);
        _time.Advance(TimeSpan.FromMilliseconds(delay - 1));
        Assert.Equal([1], Sizes);

        _time.Advance(TimeSpan.FromMilliseconds(1));

        Assert.Equal([1, 1], Sizes);
    });

    [Fact]
    public void A_clock_that_stands_still_delays_nothing()
    {
        CommitWithOneWaiting(new TaskCompletionSource().Task, milliseconds: 0);

        Assert.Equal([1, 1], Sizes);
    }

    [Fact]
    public void A_publish_that_needs_no_peer_does_not_wait_for_such_callers()
    {
        CommitWithOneWaiting(new TaskCompletionSource().Task, milliseconds: 1);

        Publish(1);

        Assert.Equal([1, 2], Sizes);
    }

    /// <summary>Commits one early push here, while a second one waits behind it.</summary>
    private void CommitWithOneWaiting(Task firstCaller, int milliseconds)
    {
        PublishEarly(firstCaller);
        PublishEarly(Task.CompletedTask);
        _time.Advance(TimeSpan.FromMilliseconds(milliseconds));
        Answer(0);
    }

    private void PublishEarly(Task caller) =>
        _accumulator.Add(Topic, new IPublishCall.OfMany(1, caller), [Large]);

    private List<Task<Receipt>> Publish(int count) =>
    [
        .. Enumerable.Range(0, count).Select(_ =>
        {
            var call = new IPublishCall.OfOne();
            _accumulator.Add(Topic, call, [Large]);
            return call.Task;
        }),
    ];

    private void Answer(int batch) => _calls.Answer(
        _sent[batch].Call,
        new StoredPublish(default, default, 0, _sent[batch].Payloads.Length, 1).Receipts);
}
