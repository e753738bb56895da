namespace Gossip.Actors.Messaging.Publishing;

/// <summary>
/// Tells when the caller of a publish has continued, and has therefore made the next call of its
/// loop. See <see cref="PublishAccumulator"/>.
/// </summary>
internal sealed class CallerWatch
{
    private readonly TaskCompletionSource _continued = new();

    /// <summary>Completes when the code that awaited the call has run to its next wait.</summary>
    public Task Continued => _continued.Task;

    /// <summary>Returns the task that the caller gets in the place of this one.</summary>
    public Task<T> Follow<T>(Task<T> call)
    {
        var answer = new TaskCompletionSource<T>();
        _ = call.ContinueWith(
            ended =>
            {
                answer.SetFromTask(ended);
                _continued.SetResult();
            },
            CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
        return answer.Task;
    }
}
