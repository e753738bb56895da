using Akka.Actor;
using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Tests.Nodes;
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

    /// <summary>Starts a host with Akka.Hosting or, without HOCON, with AddGossip.</summary>
    private async Task<IHost> StartAsync(string? hocon, int stopSeconds, int hostSeconds)
    {
        var options = new GossipOptions
        {
            Listen = null,
            Times = new() { StopTimeout = TimeSpan.FromSeconds(stopSeconds) },
        };
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<ILoggerFactory>(_warnings).Configure<HostOptions>(
            host => host.ShutdownTimeout = TimeSpan.FromSeconds(hostSeconds));
        if (hocon is null)
        {
            builder.Services.AddGossip(options);
        }
        else
        {
            builder.Services.AddGossipNode().AddAkka("shop", akka => akka
                .AddHocon($"akka.loglevel = OFF\n{hocon}", HoconAddMode.Prepend)
                .WithGossip(options));
        }

        var host = builder.Build();
        await host.StartAsync();
        return host;
    }
}
