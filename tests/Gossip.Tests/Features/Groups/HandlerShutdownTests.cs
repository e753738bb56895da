using Akka.Actor;
using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Tests.Groups;

/// <summary>The time that the handlers of a consumer group get when their host stops.</summary>
[Row("G23")]
[Slow]
public sealed class HandlerShutdownTests
{
    private const string Shutdown = "akka.coordinated-shutdown";
    private const string Phase = CoordinatedShutdown.PhaseBeforeActorSystemTerminate;
    private const string PhaseTimeout = $"{Shutdown}.phases.{Phase}.timeout";

    private readonly GroupRig _rig = new();
    private readonly LoggedWarnings _warnings = new();

    /// <summary>With Akka's own timeout, the handler would be canceled after 1.25 s.</summary>
    [Fact]
    public async Task Under_Akka_Hosting_a_handler_gets_its_leave_timeout()
    {
        using var host = await StartAsync("", stopSeconds: 240, hostSeconds: 90);
        var node = host.Services.GetRequiredService<GossipNode>();
        var began = new TaskCompletionSource();
        _rig.Before = async (_, token) =>
        {
            began.SetResult();
            await GroupRig.UntilAsync(
                () => _rig.StatusOf(node)!.Workers is [{ State: "leaving" }], () => "it stays");
            await Task.Delay(TimeSpan.FromSeconds(2), TimeProvider.System, token);
        };
        await _rig.JoinAsync(node, "a");
        await _rig.PublishAsync(node, "slow");
        await began.Task;

        await host.StopAsync();

        Assert.Equal(["slow"], _rig.Messages);
        Assert.Empty(_warnings.With("LeaveTimeout"));
    }

    [Theory]
    [InlineData("", 40, 90, "10 s", "times.stop-timeout from 40 s to 240 s")]
    [InlineData(null, 40, 90, "10 s", "times.stop-timeout from 40 s to 240 s")]
    [InlineData("", 240, 30, "30 s", "HostOptions.ShutdownTimeout from 30 s to 60 s")]
    [InlineData(null, 240, 30, "30 s", "HostOptions.ShutdownTimeout from 30 s to 60 s")]
    [InlineData($"{PhaseTimeout} = 20s", 240, 90, "5 s", $"{PhaseTimeout} from 20 s to 240 s")]
    [InlineData(
        $"{Shutdown}.default-phase-timeout = 8s", 240, 90, "2 s",
        $"{PhaseTimeout} from 8 s to 240 s")]
    public async Task A_worker_names_the_limit_that_shortens_its_leave_timeout(
        string? hocon, int stopSeconds, int hostSeconds, string time, string remedy)
    {
        using var host = await StartAsync(hocon, stopSeconds, hostSeconds);

        await _rig.JoinAsync(host.Services.GetRequiredService<GossipNode>(), "a");

        var warning = Assert.Single(_warnings.With("LeaveTimeout"));
        Assert.Contains($"only {time}", warning);
        Assert.Contains($"raise {remedy}", warning);
        await host.StopAsync();
    }

    [Theory]
    [InlineData(1, 5)]
    [InlineData(240, 240)]
    public async Task The_phase_of_the_node_is_only_ever_made_longer(int stopSeconds, int expected)
    {
        using var host = await StartAsync("", stopSeconds, hostSeconds: 90);
        var node = host.Services.GetRequiredService<GossipNode>();

        await _rig.JoinAsync(node, "a", new());

        Assert.Equal(expected, CoordinatedShutdown.Get(node.System).Timeout(Phase).TotalSeconds);
        Assert.Empty(_warnings.With("LeaveTimeout"));
        await host.StopAsync();
    }

    /// <summary>It outlasts a quarter of the stop timeout, the whole of it, and LeaveTimeout.
    /// </summary>
    [Theory]
    [Row("G55")]
    [InlineData("", true)]
    [InlineData("", false)]
    [InlineData(null, true)]
    [InlineData(null, false)]
    public async Task By_default_a_handler_gets_half_of_the_time_of_its_host(
        string? hocon, bool isRegistered)
    {
        var began = new TaskCompletionSource();
        var finish = new TaskCompletionSource();
        _rig.Before = (_, token) =>
        {
            began.SetResult();
            return finish.Task.WaitAsync(token);
        };
        using var host = await StartAsync(hocon, new(), hostSeconds: 600, isRegistered);
        var node = host.Services.GetRequiredService<GossipNode>();
        if (!isRegistered)
        {
            await _rig.JoinAsync(node, "a", new());
        }

        await _rig.PublishAsync(node, "slow");
        await began.Task;

        var stopped = host.StopAsync();
        await Task.Delay(TimeSpan.FromSeconds(11), TimeProvider.System);
        finish.SetResult();
        await stopped;

        Assert.Equal(["slow"], _rig.Messages);
    }

    [Fact]
    [Row("G55")]
    public void Times_that_the_binder_of_dotnet_has_written_back_still_follow_the_host()
    {
        var times = new ConfigurationBuilder()
            .AddInMemoryCollection([new("AcksTimeout", "00:00:20")]).Build()
            .Get<GossipTimeoutOptions>()!;

        Assert.Equal(TimeSpan.FromSeconds(15), times.StopPlanIn(TimeSpan.FromSeconds(30)).Handlers);
    }

    [Theory]
    [Row("G55")]
    [InlineData(30, "only 15 s. To give them the whole time, raise HostOptions.ShutdownTimeout")]
    [InlineData(120, null)]
    public async Task A_longer_leave_timeout_needs_only_a_longer_time_of_the_host(
        int hostSeconds, string? warning)
    {
        using var host = await StartAsync(null, new GossipTimeoutOptions(), hostSeconds);

        await _rig.JoinAsync(host.Services.GetRequiredService<GossipNode>(), "a");

        Assert.Equal(warning is null ? 0 : 1, _warnings.With("LeaveTimeout").Length);
        Assert.All(
            _warnings.With("LeaveTimeout"),
            text => Assert.Contains($"{warning} from 30 s to 120 s.", text));
        await host.StopAsync();
    }

    /// <summary>Without a setting or a host, both would be canceled after 2.5 s.</summary>
    [Theory]
    [InlineData("")]
    [InlineData(null)]
    public async Task One_setting_lets_a_handler_and_a_responder_finish(string? hocon)
    {
        var times = new GossipTimeoutOptions { HandlerStopTimeout = TimeSpan.FromMinutes(5) };
        using var host = await StartAsync(hocon, times, hostSeconds: 600);
        var node = host.Services.GetRequiredService<GossipNode>();
        using var began = new SemaphoreSlim(0);
        var (answer, finish) = (new TaskCompletionSource(), new TaskCompletionSource());
        _rig.Before = (_, token) => WorkAsync(finish.Task, token);
        await _rig.JoinAsync(node, "a", new());
        await _rig.PublishAsync(node, "slow");
        await node.StartResponderAsync<string, string>("prices", async (request, token) =>
        {
            await WorkAsync(answer.Task, token);
            return request.Value;
        });
        var reply = node.RequestAsync<string, string>(
            "prices", "tea", new() { Timeout = TimeSpan.FromMinutes(5) });
        await Task.WhenAll(began.WaitAsync(), began.WaitAsync());

        var stopped = host.StopAsync();

        // The responder stops in an earlier stage than the worker.
        foreach (var release in (TaskCompletionSource[])[answer, finish])
        {
            await Task.Delay(TimeSpan.FromSeconds(11), TimeProvider.System);
            release.SetResult();
        }

        await stopped;

        Assert.Equal("tea", await reply);
        Assert.Equal(["slow"], _rig.Messages);
        Assert.Empty(_warnings.With("handler"));

        Task WorkAsync(Task release, CancellationToken token)
        {
            began.Release();
            return release.WaitAsync(token);
        }
    }

    [Theory]
    [InlineData(null, null, 30, "only 30 s", "HostOptions.ShutdownTimeout from 30 s to 60 s")]
    [InlineData("", null, 30, "only 30 s", "HostOptions.ShutdownTimeout from 30 s to 60 s")]
    [InlineData(null, 10, 90, "only 2.5 s", "times.stop-timeout from 10 s to 240 s")]
    [InlineData($"{PhaseTimeout} = 20s", null, 90, "only 5 s", "timeout from 20 s to 240 s")]
    public async Task A_node_names_the_limit_that_shortens_its_time_for_handlers(
        string? hocon, int? stopSeconds, int hostSeconds, string time, string remedy)
    {
        var times = new GossipTimeoutOptions { HandlerStopTimeout = TimeSpan.FromMinutes(1) };
        times = stopSeconds is { } set ? times with { StopTimeout = new(0, 0, set) } : times;

        using var host = await StartAsync(hocon, times, hostSeconds);

        var warning = Assert.Single(_warnings.With("times.handler-stop-timeout is 60 s"));
        Assert.Contains(time, warning);
        Assert.Contains(remedy, warning);
        await host.StopAsync();
    }

    private Task<IHost> StartAsync(string? hocon, int stopSeconds, int hostSeconds) => StartAsync(
        hocon, new GossipTimeoutOptions { StopTimeout = new(0, 0, stopSeconds) }, hostSeconds);

    /// <summary>Starts a host with Akka.Hosting or, without HOCON, with AddGossip.</summary>
    private async Task<IHost> StartAsync(
        string? hocon, GossipTimeoutOptions times, int hostSeconds, bool hasHandler = false)
    {
        var options = new GossipOptions { Listen = null, Times = times, AllowInMemory = true };
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<ILoggerFactory>(_warnings).Configure<HostOptions>(
            host => host.ShutdownTimeout = TimeSpan.FromSeconds(hostSeconds));
        builder.Services.AddSingleton(_rig);
        if (hocon is null)
        {
            var gossip = builder.Services.AddGossip(options);
            _ = hasHandler ? gossip.WithConsumerGroup<Handler, string>("news", "billing") : gossip;
        }
        else
        {
            builder.Services.AddGossipNode().AddAkka("shop", akka =>
            {
                akka.AddHocon($"akka.loglevel = OFF\n{hocon}", HoconAddMode.Prepend)
                    .WithGossip(options);
                _ = hasHandler ? akka.WithConsumerGroup<Handler, string>("news", "billing") : akka;
            });
        }

        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private sealed class Handler(GroupRig rig) : IMessageHandler<string>
    {
        public async Task HandleAsync(Message<string> message, CancellationToken cancellationToken)
        {
            await rig.Before(message.Value, cancellationToken);
            rig.Handled.Enqueue(("registered", message.Value));
        }
    }
}
