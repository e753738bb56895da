using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Protocol;

namespace Gossip.Tests.Runtime;

/// <summary>Control goes first, and a slow peer costs only so much.</summary>
public sealed class SendQueueTests
{
    [Fact]
    public void Control_goes_before_own_before_relayed()
    {
        var queue = new SendQueue(8000);
        Assert.True(queue.TryAdd(Message(3), SendPriority.Relayed));
        Assert.True(queue.TryAdd(Message(2), SendPriority.Own));
        Assert.True(queue.TryAdd(Message(1), SendPriority.Control));
        Assert.Equal([1, 2, 3], Take(queue, onlyControl: false));
        Assert.True(queue.IsEmpty);
        Assert.Equal(0, queue.MostBytes);
    }

    [Fact]
    public void Each_class_is_bounded_in_bytes_and_takes_one_message_of_any_size()
    {
        var queue = new SendQueue(10_000);
        Assert.True(queue.TryAdd(Message(6000), SendPriority.Own));
        Assert.False(queue.TryAdd(Message(6000), SendPriority.Own));
        Assert.True(queue.TryAdd(Message(4000), SendPriority.Own));
        Assert.False(queue.TryAdd(Message(1), SendPriority.Own));
        Assert.True(queue.TryAdd(Message(50_000), SendPriority.Relayed));
        Assert.True(queue.TryAdd(Message(1), SendPriority.Control));
        Assert.Equal(50_000, queue.MostBytes);
    }

    [Fact]
    public void Own_entries_wait_beyond_the_limit_for_a_time_and_then_the_oldest_go()
    {
        var queue = new SendQueue(2500, burstBytesMax: 3000);
        var later = SendQueue.BurstTime / 2;
        Assert.True(queue.TryAdd(Message(1001), SendPriority.Own));
        Assert.All(
            [1002, 1003, 1004, 1005],
            bytes => Assert.True(queue.TryAdd(Message(bytes), SendPriority.Own, later)));
        Assert.False(queue.TryAdd(Message(1006), SendPriority.Own, later));

        Assert.Equal(0, queue.DropOverdue(later));
        Assert.Equal(1, queue.DropOverdue(SendQueue.BurstTime));
        Assert.Equal(2, queue.DropOverdue(TimeSpan.FromHours(1)));
        Assert.Equal([1004, 1005], Take(queue, onlyControl: false));
        Assert.Equal(0, queue.MostBytes);
    }

    [Fact]
    public void Other_classes_have_no_burst_and_one_large_message_is_none()
    {
        var queue = new SendQueue(2500, burstBytesMax: 3000);
        Assert.True(queue.TryAdd(Message(2000), SendPriority.Relayed));
        Assert.False(queue.TryAdd(Message(2000), SendPriority.Relayed));
        Assert.True(queue.TryAdd(Message(4000), SendPriority.Own));

        Assert.Equal(0, queue.DropOverdue(TimeSpan.FromHours(1)));
    }

    /// <summary>Else nobody could fetch what the queue had to drop.</summary>
    [Fact]
    public void Pulls_are_answered_while_a_node_publishes()
    {
        var queue = new SendQueue(8000);
        queue.TryAdd(Message(1), SendPriority.Own);
        queue.TryAdd(Message(3), SendPriority.Own);
        queue.TryAdd(Message(2), SendPriority.Relayed);
        Assert.Equal([1, 2, 3], Take(queue, onlyControl: false));
    }

    [Fact]
    public void At_the_end_only_control_still_goes_out()
    {
        var queue = new SendQueue(8000);
        queue.TryAdd(Message(2), SendPriority.Own);
        queue.TryAdd(Message(1), SendPriority.Control);
        Assert.Equal([1], Take(queue, onlyControl: true));
    }

    [Fact]
    public async Task A_reader_without_credit_waits_until_bytes_come_back()
    {
        var credit = new ReceiveWindow(10);
        await credit.TakeAsync(25, CancellationToken.None);
        Assert.Equal(-15, credit.Left);
        var waiting = credit.TakeAsync(1, CancellationToken.None).AsTask();
        credit.GiveBack(15);
        Assert.False(waiting.IsCompleted);
        credit.GiveBack(10);
        await waiting.WaitAsync(TimeSpan.FromSeconds(10), TimeProvider.System);
        Assert.Equal(9, credit.Left);
    }

    [Theory]
    [InlineData(SendPriority.Direct, SendPriority.Own)]
    [InlineData(SendPriority.Relayed, SendPriority.Direct)]
    internal void Requests_and_replication_get_equal_bytes(SendPriority large, SendPriority small)
    {
        var queue = new SendQueue(1_000_000);
        for (var i = 0; i < 100; i++)
        {
            queue.TryAdd(Message(10_000), large);
            queue.TryAdd(Message(1000), small);
        }

        var sizes = Take(queue, onlyControl: false)[..55];

        Assert.Equal(5, sizes.Count(size => size == 10_000));
    }

    private static SessionMessage Message(int bytes) => new("Heads", new byte[bytes]);

    private static List<int> Take(SendQueue queue, bool onlyControl)
    {
        var sizes = new List<int>();
        while (queue.TryTake(onlyControl, out var message))
        {
            sizes.Add(message.Body.Length);
        }

        return sizes;
    }
}
