using System.Collections.Immutable;
using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Frame.Stages;

/// <summary>
/// Runs the steps that the parts of a node have registered, stage by stage. The steps of a stage
/// start in the order of their registration, and stop in the reverse order. Only those of the
/// stop's first three stages, which wait for the application, run side by side. Thread-safe.
/// </summary>
internal sealed partial class NodeLifecycle(
    StopPlan plan, StageWatch watch, TimeProvider time, ILogger logger)
{
    private readonly List<(StartStage Stage, Func<CancellationToken, Task> Run)> _starts = [];
    private readonly TaskCompletionSource _stopped =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private ImmutableList<(StopStage Stage, Func<NodeStop, Task> Run)> _stops = [];
    private volatile StopStage _stage;
    private int _isStopping;
    private Exception? _failure;
    private volatile Func<TimeSpan> _readHostTime = () => TimeSpan.Zero;

    /// <summary>
    /// Tells the handlers of a host to take no more work, without waiting for them. Their container
    /// may be disposed of already, so they would fail for as long as the stop takes.
    /// </summary>
    public event Action? IntakeEnding;

    public StopPlan Plan => plan;

    public StageWatch Watch => watch;

    /// <summary>The name of the stage that the stop has reached.</summary>
    public string StopStageName => StageWatch.NameOf(_stage);

    /// <summary>Whether the node has begun to end its own parts.</summary>
    public bool IsPastFlush => _stage > StopStage.Flush;

    /// <summary>Adds a step to the start. Call it while the node is being built.</summary>
    public void OnStart(StartStage stage, Func<CancellationToken, Task> step) =>
        _starts.Add((stage, step));

    /// <inheritdoc cref="OnStart(StartStage, Func{CancellationToken, Task})"/>
    public void OnStart(StartStage stage, Action step) => OnStart(stage, _ => RunNow(step));

    /// <summary>Adds a step to the stop. It also runs after a start that has failed.</summary>
    public void OnStop(StopStage stage, Func<NodeStop, Task> step) =>
        ImmutableInterlocked.Update(ref _stops, all => all.Add((stage, step)));

    /// <inheritdoc cref="OnStop(StopStage, Func{NodeStop, Task})"/>
    public void OnStop(StopStage stage, Action step) => OnStop(stage, _ => RunNow(step));

    /// <summary>Raises <see cref="IntakeEnding"/>, which the stop does in any case.</summary>
    public void EndIntake() => IntakeEnding?.Invoke();

    /// <summary>The time that a host gives the handlers counts from this call.</summary>
    public void NoteHostStop()
    {
        var began = time.GetTimestamp();
        _readHostTime = () => time.GetElapsedTime(began);
    }

    public async Task StartAsync(CancellationToken stop)
    {
        foreach (var steps in _starts.GroupBy(step => step.Stage).OrderBy(steps => steps.Key))
        {
            using var measurement = watch.Begin(steps.Key);
            foreach (var step in steps)
            {
                await step.Run(stop).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Stops the node within the time of the plan. Every call waits for the same stop. All steps
    /// run even if one fails, and the first failure of the node's own steps is thrown afterwards.
    /// </summary>
    public Task StopAsync()
    {
        if (Interlocked.Exchange(ref _isStopping, 1) == 0)
        {
            _ = RunStopAsync().ContinueWith(_stopped.SetFromTask, TaskScheduler.Default);
        }

        return _stopped.Task;
    }

    private static Task RunNow(Action step)
    {
        step();
        return Task.CompletedTask;
    }

    [LoggerMessage(792, LogLevel.Warning,
        "A step of the node's stop failed in the stage '{stage}'.")]
    private static partial void StepFailed(ILogger logger, Exception error, string stage);

    private async Task RunStopAsync()
    {
        var rest = plan.AfterHost(_readHostTime());
        rest = await PrepareAsync(StopStage.Intake, rest).ConfigureAwait(false);
        rest = await PrepareAsync(StopStage.Flush, rest).ConfigureAwait(false);

        using var deadline = new CancellationTokenSource(rest.Deadline + rest.Extra, time);
        using var evacuation = new CancellationTokenSource(rest.Evacuation + rest.Extra, time);
        var stop = new NodeStop(rest, time, deadline.Token)
        {
            EvacuationDeadline = evacuation.Token,
        };
        var began = time.GetTimestamp();
        string? late = null;
        for (var stage = StopStage.Handlers; stage <= StopStage.Close; stage++)
        {
            await RunAsync(stage, stop).ConfigureAwait(false);
            if (stage == StopStage.Handlers && time.GetElapsedTime(began) < rest.Extra)
            {
                // The later stages do not inherit the time that the handlers have left unused.
#pragma warning disable RS0030 // Both sources were created with the node's clock, and keep it.
                deadline.CancelAfter(rest.Deadline);
                evacuation.CancelAfter(rest.Evacuation);
#pragma warning restore RS0030
            }

            late ??= deadline.IsCancellationRequested
                ? $"at the shutdown deadline, which passed in the stage '{StopStageName}'"
                : null;
        }

        var otherwise = _failure is null ? "cleanly" : "with errors";
        logger.NodeStopped(stop.Shortfall ?? late ?? otherwise);
        if (_failure is not null)
        {
            ExceptionDispatchInfo.Throw(_failure);
        }
    }

    /// <summary>Runs a stage in which the node still works, and returns the plan for the rest.
    /// </summary>
    private async Task<StopPlan> PrepareAsync(StopStage stage, StopPlan rest)
    {
        var began = time.GetTimestamp();
        using var deadline = new CancellationTokenSource(rest.Flush, time);
        var running = RunAsync(stage, new(rest, time, deadline.Token));
        var hasWaited = !running.IsCompleted;
        await running.ConfigureAwait(false);
        return hasWaited ? rest.After(time.GetElapsedTime(began)) : rest;
    }

    private async Task RunAsync(StopStage stage, NodeStop stop)
    {
        _stage = stage;
        using var watching = watch.Begin(stage);
        var steps = _stops.Where(step => step.Stage == stage).Select(step => step.Run);
        if (stage is StopStage.Intake or StopStage.Flush or StopStage.Handlers)
        {
            await Task.WhenAll(steps.Select(step => TryAsync(step, stop))).ConfigureAwait(false);
            return;
        }

        foreach (var step in steps.Reverse())
        {
            await TryAsync(step, stop).ConfigureAwait(false);
        }
    }

    private async Task TryAsync(Func<NodeStop, Task> step, NodeStop stop)
    {
        // Hosts and packages add the steps of the first two stages, and report their own losses.
        var isOwn = IsPastFlush;
        try
        {
            await step(stop).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!isOwn)
        {
            // The deadline of the stage has ended the step.
        }
#pragma warning disable CA1031 // The later steps must still release the store and the directory.
        catch (Exception e)
#pragma warning restore CA1031
        {
            StepFailed(logger, e, StopStageName);
            _failure ??= isOwn ? e : null;
        }
    }
}
