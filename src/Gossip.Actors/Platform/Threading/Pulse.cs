namespace Gossip.Actors.Platform.Threading;

/// <summary>
/// Signals changes to waiting tasks. Take <see cref="Next"/> first, then look, then await it: so no
/// change in between is missed.
/// </summary>
internal sealed class Pulse
{
    private TaskCompletionSource _next = New();

    public Task Next => Volatile.Read(ref _next).Task;

    public void Beat() => Interlocked.Exchange(ref _next, New()).TrySetResult();

    private static TaskCompletionSource New() =>
        new(TaskCreationOptions.RunContinuationsAsynchronously);
}
