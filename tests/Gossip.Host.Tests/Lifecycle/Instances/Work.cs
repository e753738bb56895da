using System.Collections.Concurrent;
using Gossip.Actors;

namespace Gossip.Host.Tests.Lifecycle.Instances;

/// <summary>The handler and the responder of an instance, which a test can keep running.</summary>
internal sealed class Work : IMessageHandler<string>, IGossipResponder<string, string>
{
    public const string OrderTopic = "orders";
    public const string QuoteTopic = "quotes";
    public const string Group = "billing";

    /// <summary>An order or a request that runs until <see cref="Release"/> is called.</summary>
    public const string Slow = "slow";

    private readonly TaskCompletionSource _released = CreateSignal();
    private readonly TaskCompletionSource _slowOrderBegan = CreateSignal();
    private readonly TaskCompletionSource _slowRequestBegan = CreateSignal();

    public static ConsumerGroupOptions GroupOptions { get; } =
        new() { JoinTimeout = TimeSpan.Zero, LeaveTimeout = Site.Deadline };

    public static ResponderOptions ResponderOptions { get; } =
        new() { LeaveTimeout = Site.Deadline };

    public ConcurrentQueue<string> FinishedOrders { get; } = new();

    public Task SlowOrderBegan => _slowOrderBegan.Task;

    public Task SlowRequestBegan => _slowRequestBegan.Task;

    public void Release() => _released.TrySetResult();

    public async Task HandleAsync(Message<string> message, CancellationToken cancellationToken)
    {
        await RunOrderAsync(message.Value, cancellationToken);
        FinishedOrders.Enqueue(message.Value);
    }

    /// <summary>Does the work of an order, without recording that it is finished.</summary>
    public Task RunOrderAsync(string order, CancellationToken stop) =>
        RunAsync(order, _slowOrderBegan, stop);

    public async Task<string> RespondAsync(
        Message<string> request, CancellationToken cancellationToken)
    {
        await RunAsync(request.Value, _slowRequestBegan, cancellationToken);
        return $"{request.Value} quote";
    }

    private static TaskCompletionSource CreateSignal() =>
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private async Task RunAsync(string text, TaskCompletionSource began, CancellationToken stop)
    {
        if (text == Slow)
        {
            began.TrySetResult();
            await _released.Task.WaitAsync(stop);
        }
    }
}
