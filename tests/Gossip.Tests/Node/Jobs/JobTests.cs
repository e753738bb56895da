using System.Diagnostics;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Node.Frame.Calls;
using Gossip.Actors.Node.Jobs;
using Gossip.Tests.Runtime;

namespace Gossip.Tests.Jobs;

/// <summary>The one rule for the failure, the restart and the stop of a job.</summary>
[Row("G33")]
public sealed class JobTests : ActorTestKit
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    public JobTests() => _ = NodeActors;

    private NodeJobs Jobs => Parts.Jobs;

    [Fact]
    public async Task A_pass_that_fails_is_retried_after_growing_waits_and_reported_once()
    {
        var passes = 0;
        Jobs.Start(Job.Every(Hour, "sweep", "It cannot sweep", () =>
        {
            if (Interlocked.Increment(ref passes) <= 3)
            {
                throw new IOException($"Fault {passes}.");
            }
        }));

        ExpectTimer(Hour).Fire();
        ExpectTimer(RestartBackoff.Min).Fire();
        ExpectTimer(RestartBackoff.Min * 2).Fire();
        var last = ExpectTimer(RestartBackoff.Min * 4);

        var problem = Assert.Single(Problems.Read());
        Assert.Equal((NodeProblemCodes.JobFailed, "sweep"), (problem.Code, problem.Subject));
        Assert.EndsWith("Fault 3.", problem.Message);
        Assert.Contains("Fault 1.", Assert.Single(Warnings.With("It cannot sweep")));
        last.Fire();
        await AwaitAssertAsync(() => Assert.Empty(Problems.Read()));
    }

    [Fact]
    public async Task A_function_recovers_by_running_for_a_while_and_getting_past_its_failure()
    {
        var (attempts, isPast) = (0, false);
        Jobs.Start(
            new("follow", "It cannot follow", FailOnceAsync) { HasRecovered = () => isPast });

        ExpectTimer(RestartBackoff.Min).Fire();
        ExpectTimer(RunningJob.RecoveryTime).Fire();
        var second = ExpectTimer(RunningJob.RecoveryTime);

        Assert.Single(Problems.Read());
        isPast = true;
        second.Fire();
        await AwaitAssertAsync(() => Assert.Empty(Problems.Read()));

        Task FailOnceAsync(CancellationToken stop) =>
            ++attempts == 1 ? throw new IOException() : WaitForStopAsync(stop);
    }

    [Fact]
    public void A_function_that_takes_long_to_fail_is_reported_once()
    {
        var timeout = RunningJob.RecoveryTime * 6;
        Jobs.Start(new("ask", "It cannot ask", async stop =>
        {
            await Task.Delay(timeout, Node.Time, stop);
            throw new TimeoutException();
        }));

        ExpectTimer(timeout).Fire();
        ExpectTimer(RestartBackoff.Min).Fire();

        // It would recover only after the time of its next failure.
        ExpectTimer(timeout + RunningJob.RecoveryTime);
        Assert.Single(Problems.Read());
    }

    [Fact]
    public async Task The_failure_of_an_owner_is_reported_even_if_the_first_retry_succeeds()
    {
        var job = Jobs.Start(new("retry", "It cannot join", _ => Task.CompletedTask)
        {
            FirstFailure = new IOException("The disk was full."),
        });

        ExpectTimer(RestartBackoff.Min).Fire();

        await job.Ended.WaitAsync(Patience);
        Assert.Single(Warnings.With("The disk was full."));
        Assert.Empty(Problems.Read());
    }

    /// <summary>An application's callback can time out, or use another node that has stopped.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_exception_of_a_stop_ends_a_job_only_if_this_node_stops(bool isCanceled)
    {
        Exception fault = isCanceled ? new TaskCanceledException() : CallErrors.Stopped;
        var job = Jobs.Start(new("call", "It cannot call", _ => throw fault));
        var retry = ExpectTimer(RestartBackoff.Min);
        Assert.Single(Problems.Read());

        Storage.BeginStop();
        retry.Fire();

        await job.Ended.WaitAsync(Patience);
        Assert.Empty(Problems.Read());
    }

    [Fact]
    public void An_expected_exception_is_retried_without_a_report()
    {
        Jobs.Start(new("read", "It cannot read", _ => throw CallErrors.Busy)
        {
            IsExpected = e => e is GossipException,
        });

        ExpectTimer(RestartBackoff.Min).Fire();
        ExpectTimer(RestartBackoff.Min * 2);

        Assert.Empty(Problems.Read());
        Assert.Empty(Warnings.With(""));
    }

    [Fact]
    public async Task A_stop_waits_for_the_function_then_runs_the_last_step_and_ends_the_actor()
    {
        using var stop = new CancellationTokenSource();
        var (steps, release) = (new List<string>(), new TaskCompletionSource());
        var job = Jobs.Start(
            new("work", "It cannot work", WorkAsync)
            {
                Topic = "eu/orders",
                Finish = Job.Step(() => steps.Add("finished")),
            },
            stop.Token);
        ExpectMsg("began");
        Assert.Equal("/user/gossip/jobs/work:eu%2Forders", job.Status!.Path);
        var actor = Watch(await Sys.ActorSelection("/user/gossip/jobs/work*").ResolveOne(Patience));

        await stop.CancelAsync();
        release.SetResult();

        await job.Ended.WaitAsync(Patience);
        Assert.Equal(["worked", "finished"], steps);
        ExpectTerminated(actor);
        Assert.Empty(Warnings.With(""));

        async Task WorkAsync(CancellationToken ended)
        {
            TestActor.Tell("began");
            await release.Task;
            steps.Add("worked");
            throw new IOException($"It was stopped: {ended.IsCancellationRequested}");
        }
    }

    [Fact]
    public async Task A_job_ends_with_its_supervisor_and_even_if_it_never_gets_an_actor()
    {
        var running = Jobs.Start(new("first", "It cannot work", stop =>
        {
            TestActor.Tell("began");
            return WaitForStopAsync(stop);
        }));
        ExpectMsg("began");

        await NodeActors.Supervisor.GracefulStop(Patience);
        var late = Jobs.Start(new("late", "It cannot work", WaitForStopAsync));
        late.Stop();

        await Task.WhenAll(running.Ended, late.Ended).WaitAsync(Patience);
        Assert.DoesNotContain(Jobs.All, job => job == running || job == late);
    }

    [Fact]
    public void A_job_inherits_nothing_from_the_code_that_starts_it()
    {
        var ambient = new AsyncLocal<string> { Value = "the caller's" };
        using var activity = new Activity("caller").Start();

        Jobs.Start(new("look", "It cannot look", _ => Task.Run(Report, CancellationToken.None))
        {
            Finish = Job.Step(Report),
        });

        ExpectMsg("none none");
        ExpectMsg("none none");

        void Report() =>
            TestActor.Tell($"{ambient.Value ?? "none"} {Activity.Current?.Id ?? "none"}");
    }

    [Fact]
    public void Jobs_with_the_same_name_all_run_whatever_their_owner_is_called()
    {
        var job = new Job("twin", "It cannot work", stop =>
        {
            TestActor.Tell("began");
            return WaitForStopAsync(stop);
        })
        {
            Owner = "$a b/ü#%",
        };

        Array.ForEach([job, job, job], each => Jobs.Start(each));

        Assert.Equal(["began", "began", "began"], ReceiveN(3));
    }

    private static Task WaitForStopAsync(CancellationToken stop) =>
        new TaskCompletionSource().Task.WaitAsync(stop);
}
