namespace Gossip.Actors.Platform.Threading;

/// <summary>Waits for work that can fail after its caller has stopped waiting.</summary>
internal static class AbandonedTasks
{
    /// <summary>
    /// Waits until the task ends or the deadline passes, and never throws. A later failure raises
    /// no <see cref="TaskScheduler.UnobservedTaskException"/>.
    /// </summary>
    public static Task WaitOrAbandonAsync(this Task task, CancellationToken deadline) =>
        task.IgnoreFailureAsync().WaitAsync(deadline).IgnoreFailureAsync();

    /// <summary>
    /// Ends only the caller's wait when the token is canceled. The work goes on and keeps its
    /// locks, because a statement that was sent to a silent server cannot be taken back.
    /// </summary>
    public static Task<T> AbandonOn<T>(this Task<T> task, CancellationToken stop) =>
        task.IsCompleted || !stop.CanBeCanceled ? task : task.ObserveFailure().WaitAsync(stop);

    /// <summary>The same for work without a result.</summary>
    public static Task AbandonOn(this Task task, CancellationToken stop) =>
        task.IsCompleted || !stop.CanBeCanceled ? task : task.ObserveFailure().WaitAsync(stop);

    /// <summary>
    /// Keeps a failure from raising <see cref="TaskScheduler.UnobservedTaskException"/>. Whoever
    /// still awaits the task gets the exception.
    /// </summary>
    public static T ObserveFailure<T>(this T task)
        where T : Task
    {
        _ = task.IgnoreFailureAsync();
        return task;
    }

    /// <summary>Returns a task that succeeds when another one ends in any way.</summary>
    public static async Task IgnoreFailureAsync(this Task task) =>
        await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
