namespace Gossip.Actors.Platform;

/// <summary>Runs the steps of a loop on a thread of its own.</summary>
internal sealed class ThreadLoop : IWorkLoop
{
    /// <summary>A wait for a task or a channel would spin, and pass through the pool.</summary>
    private readonly AutoResetEvent _woken = new(initialState: false);

#pragma warning disable RS0030 // This is the thread behind SystemServices.StartLoop.
    public ThreadLoop(Func<TimeSpan?> step) => Ended = Task.Factory.StartNew(
        () => Run(step), CancellationToken.None, TaskCreationOptions.LongRunning,
        TaskScheduler.Default);
#pragma warning restore RS0030

    public Task Ended { get; }

    public void Wake() => _woken.Set();

    private void Run(Func<TimeSpan?> step)
    {
        while (step() is { } sleep)
        {
            if (sleep != TimeSpan.Zero)
            {
                _woken.WaitOne(sleep);
            }
        }
    }
}
