using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Mqtt;
using Gossip.Tests;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Gossip.Host.Tests.Lifecycle;

/// <summary>A package keeps the position of its registration among an application's services.
/// </summary>
[Row("G52")]
public sealed class ServiceOrderTests
{
    [Fact]
    public async Task A_listener_runs_after_the_services_before_it_and_before_those_after_it()
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddGossip(new GossipOptions { Listen = null, AllowInMemory = true });
        builder.Services.AddSingleton<IHostedService, Witness>();
        builder.Services.AddGossipMqtt(new MqttOptions { Listen = ["127.0.0.1:0"] });
        builder.Services.AddSingleton<IHostedService, Witness>();
        using var host = builder.Build();

        await host.StartAsync();
        await host.StopAsync();

        var witnesses = host.Services.GetServices<IHostedService>().OfType<Witness>();
        Assert.Equal([[false, false], [true, true]], witnesses.Select(each => each.SawListener));
    }

    /// <summary>Looks for the listener when all services have started, and when they stop.
    /// </summary>
    private sealed class Witness(HealthCheckService health) : IHostedLifecycleService
    {
        public List<bool> SawListener { get; } = [];

        public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartedAsync(CancellationToken cancellationToken) => LookAsync();

        public Task StoppingAsync(CancellationToken cancellationToken) => LookAsync();

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        private async Task LookAsync()
        {
            var report = await health.CheckHealthAsync(check => check.Name == "gossip-mqtt");
            SawListener.Add(report.Status != HealthStatus.Unhealthy);
        }
    }
}
