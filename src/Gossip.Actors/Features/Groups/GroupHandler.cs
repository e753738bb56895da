namespace Gossip.Actors.Features.Groups;

/// <summary>
/// An application's function for one message or for a batch, with the state that all its loops and
/// topics share. Thread-safe.
/// </summary>
internal sealed class GroupHandler<T>
    where T : notnull
{
    private readonly Func<Message<T>, CancellationToken, Task>? _one;
    private readonly Func<IReadOnlyList<Message<T>>, CancellationToken, Task>? _many;
    private int _batchSizeMax = 1;

    public GroupHandler(Func<Message<T>, CancellationToken, Task> handler) =>
        _one = handler ?? throw new ArgumentNullException(nameof(handler));

    public GroupHandler(
        Func<IReadOnlyList<Message<T>>, CancellationToken, Task> handler, int batchSizeMax) =>
        (_many, _batchSizeMax) =
            (handler ?? throw new ArgumentNullException(nameof(handler)), batchSizeMax);

    public int BatchSizeMax => Volatile.Read(ref _batchSizeMax);

    public FailedBatchOutputs FailedOutputs { get; } = new();

    /// <summary>Quick handlers of single messages share one exchange with the actor.</summary>
    public int FetchSize(BatchSizer sizer) =>
        _many is null ? 256 : Math.Min(BatchSizeMax, sizer.Size);

    public Task InvokeAsync(Message<T>[] messages, CancellationToken stop) =>
        _one is not null ? _one(messages[0], stop) : _many!(messages, stop);

    /// <summary>Limits all further batches to one message. Returns true the first time.</summary>
    public bool GiveUpBatches() => Interlocked.Exchange(ref _batchSizeMax, 1) > 1;
}
