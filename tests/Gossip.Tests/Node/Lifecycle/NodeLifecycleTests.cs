using Gossip.Actors.Api.Options;
using Gossip.Actors.Node.Frame.Stages;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Tests.Lifecycle;

[Row("G52")]
public sealed class NodeLifecycleTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly LoggedWarnings _log = new() { Level = LogLevel.Information };
    private readonly List<string> _steps = [];
    private readonly NodeLifecycle _lifecycle;

    public NodeLifecycleTests() =>
        _lifecycle = new(new(Seconds(10)), new(_time, _log), _time, _log);

    public void Dispose() => _log.Dispose();

    [Fact]
    public async Task Parts_start_in_the_order_of_the_list_and_stop_in_the_reverse_order()
    {
        foreach (var part in (string[])["low", "high"])
        {
            _lifecycle.OnStart(StartStage.Peers, () => _steps.Add($"peers {part}"));
            _lifecycle.OnStart(StartStage.Store, () => _steps.Add($"store {part}"));
            _lifecycle.OnStop(StopStage.Close, () => _steps.Add($"close {part}"));
            _lifecycle.OnStop(StopStage.Goodbye, () => _steps.Add($"goodbye {part}"));
        }

        await _lifecycle.StartAsync(default);
        await Task.WhenAll(_lifecycle.StopAsync(), _lifecycle.StopAsync());

        Assert.Equal(
            [
                "store low", "store high", "peers low", "peers high",
                "goodbye high", "goodbye low", "close high", "close low",
            ],
            _steps);
        Assert.Single(_log.With("The node stopped cleanly."));
    }

    [Theory]
    [Row("G55")]
    [InlineData(0, 0, 15, 6.5)]
    [InlineData(0, 10, 15, 6.5)]
    [InlineData(0, 15, 15, 4)]
    [InlineData(10, 5, 5, 4)]
    public async Task The_time_of_a_host_is_only_for_handlers(
        int beforeStop, int handlersTake, double handlersGet, double evacuationGets)
    {
        var plan = new StopPlan(Seconds(10)).Within(Seconds(30));
        var lifecycle = new NodeLifecycle(plan, new(_time, _log), _time, _log);
        var (granted, left) = (TimeSpan.Zero, 0.0);
        lifecycle.OnStop(StopStage.Handlers, stop =>
        {
            granted = stop.Plan.Handlers;
            _time.Advance(Seconds(handlersTake));
            return Task.CompletedTask;
        });
        lifecycle.OnStop(StopStage.Evacuation, stop =>
        {
            for (; !stop.EvacuationDeadline.IsCancellationRequested; left += 0.5)
            {
                _time.Advance(TimeSpan.FromSeconds(0.5));
            }

            return Task.CompletedTask;
        });
        lifecycle.NoteHostStop();
        _time.Advance(Seconds(beforeStop));

        await lifecycle.StopAsync();

        Assert.Equal((handlersGet, evacuationGets), (granted.TotalSeconds, left));
    }

    [Theory]
    [InlineData(nameof(StopStage.Intake))]
    [InlineData(nameof(StopStage.Flush))]
    [InlineData(nameof(StopStage.Handlers))]
    public async Task Steps_that_wait_for_the_application_run_side_by_side(string stage)
    {
        var release = new TaskCompletionSource();
        _lifecycle.OnStop(Enum.Parse<StopStage>(stage), WaitAsync);
        _lifecycle.OnStop(Enum.Parse<StopStage>(stage), WaitAsync);

        var stopped = _lifecycle.StopAsync();

        Assert.Equal(2, _steps.Count);
        Assert.Equal(stage, _lifecycle.StopStageName, ignoreCase: true);
        release.SetResult();
        await stopped;

        Task WaitAsync(NodeStop stop)
        {
            _steps.Add(stage);
            return release.Task;
        }
    }

    [Fact]
    public async Task A_flush_that_throws_keeps_neither_another_one_nor_the_stop_from_running()
    {
        _lifecycle.OnStop(StopStage.Flush, _ => throw new InvalidOperationException());
        _lifecycle.OnStop(StopStage.Flush, () => _steps.Add("flush"));
        _lifecycle.OnStop(StopStage.Close, () => _steps.Add("close"));

        await _lifecycle.StopAsync();

        Assert.Equal(["flush", "close"], _steps);
        Assert.Single(_log.With("failed in the stage 'flush'"));
    }

    [Fact]
    public async Task The_resources_are_released_before_the_failure_of_a_step_is_thrown()
    {
        _lifecycle.OnStop(StopStage.Actors, stop => stop.WaitForActorsAsync(Hang()));
        _lifecycle.OnStop(
            StopStage.Actors,
            stop => stop.WaitForActorsAsync(Task.FromException(new TimeoutException())));
        _lifecycle.OnStop(StopStage.Close, () => _steps.Add("close"));

        var stopped = _lifecycle.StopAsync();
        _time.Advance(Seconds(2.5));

        await Assert.ThrowsAsync<TimeoutException>(() => stopped);
        Assert.Equal(["close"], _steps);
        Assert.Single(_log.With("The node stopped with errors."));
    }

    [Theory]
    [InlineData(2, 2, 4.5)]
    [InlineData(9, 0, 2.5)]
    public async Task The_time_of_the_intake_is_deducted_but_leaves_time_for_the_evacuation(
        double intake, double flush, double evacuation)
    {
        var release = new TaskCompletionSource();
        List<TimeSpan> limits = [];
        _lifecycle.OnStop(StopStage.Intake, _ => release.Task);
        _lifecycle.OnStop(StopStage.Flush, stop => Note(stop.Plan.Flush));
        _lifecycle.OnStop(StopStage.Evacuation, stop =>
        {
            _time.Advance(Seconds(evacuation - 0.001));
            Assert.False(stop.EvacuationDeadline.IsCancellationRequested);
            _time.Advance(Seconds(0.002));
            Assert.True(stop.EvacuationDeadline.IsCancellationRequested);
            Assert.False(stop.Deadline.IsCancellationRequested);
            return Note(stop.Plan.Evacuation);
        });

        var stopped = _lifecycle.StopAsync();
        _time.Advance(Seconds(intake));
        release.SetResult();
        await stopped;

        Assert.Equal([Seconds(flush), Seconds(evacuation)], limits);

        Task Note(TimeSpan limit)
        {
            limits.Add(limit);
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task A_slow_start_names_its_stage_while_it_lasts_and_is_measured()
    {
        var release = new TaskCompletionSource();
        _lifecycle.OnStart(StartStage.Store, () => _time.Advance(Seconds(4)));
        _lifecycle.OnStart(StartStage.CatchUp, _ => release.Task);

        var started = _lifecycle.StartAsync(default);
        _time.Advance(Seconds(7));

        Assert.Contains("start has been in the stage 'catch-up'", Assert.Single(_log.With("")));
        release.SetResult();
        await started;
        Assert.Equal(
            [new("store", Seconds(4)), new("catch-up", Seconds(7))],
            _lifecycle.Watch.Durations.Where(stage => stage.Duration > TimeSpan.Zero));
    }

    [Fact]
    public async Task A_stop_that_reaches_its_deadline_names_the_stage()
    {
        _lifecycle.OnStop(StopStage.Goodbye, stop => stop.WaitAsync(Hang()));

        var stopped = _lifecycle.StopAsync();
        _time.Advance(Seconds(7.5));
        await stopped;

        Assert.Single(_log.With("stop has been in the stage 'goodbye'"));
        Assert.Single(_log.With("deadline, which passed in the stage 'goodbye'"));
    }

    private static Task Hang() => new TaskCompletionSource().Task;

    private static TimeSpan Seconds(double seconds) => TimeSpan.FromSeconds(seconds);
}
