using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Runtime;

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
    private readonly PublishAccumulator _accumulator;
    private Action _callersContinue = () => { };

    public PublishAccumulatorTests() =>
        _accumulator = new(new(signal => _sent.Add((Signal.Publish)signal)), _calls, _room)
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
