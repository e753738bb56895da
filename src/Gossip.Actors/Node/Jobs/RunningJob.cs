using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Jobs;

/// <summary>
/// A job from its start to its end, through all restarts of its <see cref="JobActor"/>. It holds
/// the rule for failure, recovery and stop. Thread-safe.
/// </summary>
#pragma warning disable CA1001 // A source without a timer or a wait handle holds no resources.
internal sealed partial class RunningJob(
    Job job, NodeContext node, NodeJobs jobs, CancellationToken[] stops)
#pragma warning restore CA1001
{
    /// <summary>An idle job shows that it has recovered only by not failing again.</summary>
    public static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(5);

    /// <summary>
    /// An attempt can take so long to fail, for example in a call of <c>HttpClient</c>, whose
    /// default timeout is 100 seconds. An attempt that ran for longer has worked.
    /// </summary>
    private static readonly TimeSpan SlowFailureMax = TimeSpan.FromMinutes(2);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly RestartBackoff _backoff = new();
    private readonly TaskCompletionSource _lastAttemptEnded =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private volatile NodeProblem? _problem;
    private IActorRef? _actor;
    private TimeSpan _wait = job.FirstDelay;
    private TimeSpan _failedAfter;
    private Exception? _firstFailure = job.FirstFailure;
    private bool _isAttempting;

    public Job Job => job;

    /// <summary>Completes after the job's last step. It never fails.</summary>
    public Task Ended { get; private set; } = Task.CompletedTask;

    /// <summary>Null unless the job is failing.</summary>
    public NodeProblem? Problem => _problem;

    /// <summary>Null until the actor has started.</summary>
    public ActorStatus? Status => _actor is { } actor
        ? new(actor.Path.ToStringWithoutAddress(), 0, _problem?.Message)
        : null;

    private TimeProvider Time => job.Package?.Time ?? node.Time;

    /// <summary>A token is marked as canceled before its callbacks have run.</summary>
    private bool IsStopRequested =>
        _stop.IsCancellationRequested || Array.Exists(stops, stop => stop.IsCancellationRequested);

    /// <summary>Lets the tokens end the job, even if its actor never starts.</summary>
    public void Open()
    {
        using (ExecutionContext.SuppressFlow())
        {
            Ended = FinishAsync(Array.ConvertAll(stops, s => s.UnsafeRegister(_ => Stop(), null)));
        }
    }

    /// <summary>Ends the job without a report. <see cref="Ended"/> says when it has.</summary>
    public void Stop()
    {
        _stop.Cancel();
        lock (_gate)
        {
            if (!_isAttempting)
            {
                _lastAttemptEnded.TrySetResult();
            }
        }
    }

    /// <summary>Names the actor that is stopped when the job ends.</summary>
    public void AttachTo(IActorRef actor)
    {
        lock (_gate)
        {
            _actor = actor;
            if (_lastAttemptEnded.Task.IsCompleted)
            {
                actor.Tell(PoisonPill.Instance);
            }
        }
    }

    /// <summary>Makes one attempt. Returns the exception if another attempt is needed.</summary>
    public async Task<Exception?> AttemptAsync()
    {
        lock (_gate)
        {
            if (_isAttempting || _lastAttemptEnded.Task.IsCompleted)
            {
                return null;
            }

            _isAttempting = true;
        }

        // Even a logger that throws must not end the job.
        var attempt = TryRunAsync();
        await ((Task)attempt).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var fault = attempt.Exception?.InnerException ?? await attempt.ConfigureAwait(false);
        lock (_gate)
        {
            _isAttempting = false;
            if (fault is not null && !IsStopRequested)
            {
                return fault;
            }

            _lastAttemptEnded.TrySetResult();
            return null;
        }
    }

    private async Task<Exception?> TryRunAsync()
    {
        if (Interlocked.Exchange(ref _firstFailure, null) is { } first)
        {
            return IsEnd(first) ? null : RecordFailure(first, TimeSpan.Zero);
        }

        var (stop, began) = (_stop.Token, Time.GetTimestamp());
        try
        {
            await Task.Delay(_wait, Time, stop).ConfigureAwait(false);
            began = Time.GetTimestamp();
            var running = job.IsRepeated ? RunPassesAsync(stop) : RunOnceAsync(stop);
            await running.ConfigureAwait(false);
            return null;
        }
        catch (Exception e) when (IsEnd(e))
        {
            return null;
        }
#pragma warning disable CA1031 // Not swallowed: it is reported, and the actor restarts.
        catch (Exception e)
#pragma warning restore CA1031
        {
            return RecordFailure(e, Time.GetElapsedTime(began));
        }
    }

    private Exception RecordFailure(Exception error, TimeSpan lived)
    {
        _wait = job.RetryDelay ?? _backoff.After(lived);
        _failedAfter = lived <= SlowFailureMax && job.HasRecovered is null ? lived : TimeSpan.Zero;
        if (job.IsExpected?.Invoke(error) != true)
        {
            ReportFailure(error);
        }

        return error;
    }

    private void ReportFailure(Exception error)
    {
        var problem = job.Package?.Describe(error) ?? Describe(error);
        if (OutageLog.IsCause(error))
        {
            problem = problem with { IsOutage = true };
        }
        else if (_problem is null && job.Package?.LogFailure is { } logFailure)
        {
            logFailure(error);
            problem = problem with { StartLevel = LogLevel.None };
        }

        SetProblem(problem);
    }

    /// <summary>The application's code can throw the same exceptions while the node runs.</summary>
    private bool IsEnd(Exception e) => IsStopRequested || job.EndsOn?.Invoke(e) == true
        || (jobs.IsNodeStopping && e is (OperationCanceledException
            or GossipException { Code: GossipErrorCodes.Stopped }));

    private async Task RunOnceAsync(CancellationToken stop)
    {
        var running = job.Run(stop);
        while (_problem is not null && !running.IsCompleted)
        {
            await running.WaitAsync(_failedAfter + RecoveryTime, Time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!running.IsCompleted && job.HasRecovered?.Invoke() != false)
            {
                SetProblem(null);
            }
        }

        await running.ConfigureAwait(false);
    }

    private async Task RunPassesAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var changed = job.NextChange?.Invoke();
            var pass = job.HasLongPasses ? RunOnceAsync(stop) : job.Run(stop);
            await pass.ConfigureAwait(false);
            SetProblem(null);
            var interval = job.Interval ?? Timeout.InfiniteTimeSpan;
            var next = changed?.WaitAsync(interval, Time, stop)
                ?? Task.Delay(interval, Time, stop);
            await next.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task FinishAsync(CancellationTokenRegistration[] registrations)
    {
        await _lastAttemptEnded.Task.ConfigureAwait(false);
        Array.ForEach(registrations, registration => registration.Unregister());

        // Even a logger that throws must not fail the owner, or keep the actor alive.
        await RunLastStepAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            _actor?.Tell(PoisonPill.Instance);
        }
    }

    private async Task RunLastStepAsync()
    {
        try
        {
            await (job.Finish?.Invoke() ?? Task.CompletedTask).ConfigureAwait(false);
        }
#pragma warning disable CA1031 // Not swallowed: it is logged, and nothing is left to retry.
        catch (Exception e)
#pragma warning restore CA1031
        {
            if (_problem is null)
            {
                LastStepFailed(node.Logger, job.Failure, job.Subject, e.Message, StackOf(e));
            }
        }
        finally
        {
            jobs.Remove(this);

            // A package that stops has solved nothing, as the removal of its source will log.
            if (job.Package is null || !IsStopRequested)
            {
                SetProblem(null);
            }
        }
    }

    private void SetProblem(NodeProblem? problem)
    {
        var hasChanged = (_problem is null) != (problem is null);
        _problem = problem;
        if (hasChanged)
        {
            jobs.RefreshProblems(job);
        }
    }

    private NodeProblem Describe(Exception error) => new(
        job.ProblemCode,
        $"{job.Failure}, and keeps trying. Job {job.Subject} failed: {ProblemText.ReasonOf(error)}",
        "If this lasts, fix the cause of the error, or report it with the warning from the log.")
    {
        Topic = job.Topic,
        Subject = job.Subject,
        Area = job.Area,
        Error = StackOf(error),
    };

    /// <summary>A refusal by the store or the node is no bug, so its stack is not logged.</summary>
    private static Exception? StackOf(Exception error) =>
        error is StoreException or GossipException ? null : error;

    [LoggerMessage(1102, LogLevel.Warning,
        "{failure}. The last step of job {job} failed: {reason}")]
    private static partial void LastStepFailed(
        ILogger logger, string failure, string job, string reason, Exception? error);
}
