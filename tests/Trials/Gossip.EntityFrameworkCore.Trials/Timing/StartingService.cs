using System.Diagnostics;
using System.Runtime;
using System.Text.Json;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Gossip.EntityFrameworkCore.Trials;

/// <summary>
/// A web service with EF Core that starts, reports when it is ready, and stops. With Gossip, it
/// also has a shared database, the outbox and four consumer groups.
/// </summary>
internal static class StartingService
{
    public const string Command = "starting-service";

    public static async Task RunAsync(string database, bool hasGossip)
    {
        var builder = WebApplication.CreateBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);
        builder.Services.AddDbContext<ShopContext>(options => options.UseNpgsql(database));
        builder.Services.AddHealthChecks();
        if (hasGossip)
        {
            AddGossip(builder.Services, database);
        }

        await using var app = builder.Build();
        app.MapHealthChecks("/ready");
        await app.StartAsync();
        await WaitUntilReadyAsync(app.Services);

        using var process = Process.GetCurrentProcess();
        var start = new Start(
            (TimeProvider.System.GetLocalNow() - process.StartTime).TotalSeconds,
            process.TotalProcessorTime.TotalSeconds, JitInfo.GetCompiledMethodCount(),
            hasGossip ? ReadStages(app.Services) : []);
        Console.WriteLine(JsonSerializer.Serialize(start));
        await app.StopAsync();
    }

    private static void AddGossip(IServiceCollection services, string database)
    {
        var gossip = services
            .AddGossip(new GossipOptions { SharedDatabase = database, Listen = "127.0.0.1:0" })
            .AddMessage<Order>("order");
        foreach (var topic in (string[])["orders", "payments", "shipments", "returns"])
        {
            gossip.WithConsumerGroup<Handler, Order>($"shop/{topic}", "shop");
        }

        services.AddGossipOutbox<ShopContext>();
    }

    /// <summary>A service that has not built its model yet cannot answer a request.</summary>
    private static async Task WaitUntilReadyAsync(IServiceProvider services)
    {
        await using var scope = services.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<ShopContext>().Orders.AnyAsync();
        var health = services.GetRequiredService<HealthCheckService>();
        while (await health.CheckHealthAsync() is { Status: HealthStatus.Unhealthy })
        {
            await Task.Delay(TimeSpan.FromMilliseconds(20), TimeProvider.System);
        }
    }

    private static StageDuration[] ReadStages(IServiceProvider services) =>
        [.. services.GetRequiredService<GossipNode>().Status().StartStages];

    /// <summary>What a service has used from the start of its process until it is ready.</summary>
    internal sealed record Start(
        double Seconds, double CpuSeconds, long CompiledMethods, StageDuration[] Stages);

    private sealed class Handler : IMessageHandler<Order>
    {
        public Task HandleAsync(Message<Order> message, CancellationToken cancellationToken) =>
            Task.CompletedTask;
    }
}
