namespace Gossip.Actors.Features.Requests;

/// <summary>A request that holds one of a responder's places. Thread-safe.</summary>
#pragma warning disable CA1001 // A source without a timer or a wait handle holds no resources.
internal sealed class RunningRequest(Responder responder, ChannelMessage message, TimeSpan deadline)
#pragma warning restore CA1001
{
    private static readonly AsyncLocal<RunningRequest?> Ambient = new();

    private readonly CancellationTokenSource _canceled = new();
    private readonly TaskCompletionSource _answered =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private int _nestedCalls;
    private volatile bool _isAborted;

    /// <summary>The request whose handler runs the calling code, or null.</summary>
    public static RunningRequest? Current
    {
        get => Ambient.Value;
        set => Ambient.Value = value;
    }

    public Responder Responder => responder;

    public ChannelMessage Message => message;

    /// <summary>When it times out, in this node's elapsed time.</summary>
    public TimeSpan Deadline => deadline;

    /// <summary>The handler's token, which the deadline or an abort cancels.</summary>
    public CancellationToken Canceled => _canceled.Token;

    /// <summary>Whether the responder no longer waits for the handler.</summary>
    public bool IsAborted => _isAborted;

    public Task Answered => _answered.Task;

    /// <summary>Whether its handler has an open request that its own responder takes.</summary>
    public bool HasNestedCall => Volatile.Read(ref _nestedCalls) > 0;

    public void CountNestedCalls(int change) => Interlocked.Add(ref _nestedCalls, change);

    public void MarkAnswered() => _answered.TrySetResult();

    public void Abort()
    {
        _isAborted = true;
        _canceled.BeginCancel();
    }

    /// <inheritdoc cref="HandlerCancellation.BeginCancelAfter"/>
    public IDisposable CancelAfter(TimeSpan delay, TimeProvider time) =>
        _canceled.BeginCancelAfter(delay, time);
}
