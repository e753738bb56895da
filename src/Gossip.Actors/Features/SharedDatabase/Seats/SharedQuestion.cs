namespace Gossip.Actors.Features.SharedDatabase.Seats;

/// <summary>
/// Lets concurrent callers share one question about their topics. A caller never gets the answer to
/// a question that began before its call. Thread-safe.
/// </summary>
/// <param name="ask">Asks about some topics. Only one such call runs at a time.</param>
internal sealed class SharedQuestion<T>(Func<IReadOnlyCollection<TopicId>, Task<T>> ask)
{
    private readonly Lock _gate = new();
    private Round? _next;
    private bool _isRunning;

    public Task<T> AskAsync(TopicId topic)
    {
        Round round;
        bool wasRunning;
        lock (_gate)
        {
            round = _next ??= new();
            round.Topics.Add(topic);
            (wasRunning, _isRunning) = (_isRunning, true);
        }

        if (!wasRunning)
        {
            _ = RunAsync();
        }

        return round.Answer.Task;
    }

    /// <summary>It cannot fail, because every failure goes to the callers of its round.</summary>
    private async Task RunAsync()
    {
        while (TakeNext() is { } round)
        {
            var answer = ask(round.Topics);
            await ((Task)answer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            round.Answer.SetFromTask(answer);
            _ = round.Answer.Task.ObserveFailure();
        }
    }

    private Round? TakeNext()
    {
        lock (_gate)
        {
            var round = _next;
            (_next, _isRunning) = (null, round is not null);
            return round;
        }
    }

    private sealed class Round
    {
        public HashSet<TopicId> Topics { get; } = [];

        public TaskCompletionSource<T> Answer { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
