using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.AspNetCore.Tests.Embedded;
using Gossip.Tests.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Gossip.Host.Tests.Problems;

/// <summary>An application with a node, and the places in which an operator looks for problems.
/// </summary>
internal sealed class ServedApplication(Application app, LoggedWarnings log) : IAsyncDisposable
{
    /// <summary>The dashboard shows so many problems of one code.</summary>
    public const int ShownAtOnce = 5;

    public IServiceProvider Services => app.App.Services;

    public GossipNode Node => Services.GetRequiredService<GossipNode>();

    public LoggedWarnings Log => log;

    public string Api => $"{app.Address}/gossip";

    public static GossipOptions Options => Application.Options with { Cluster = false };

    public static async Task<ServedApplication> StartAsync(Action<IServiceCollection> services)
    {
        var log = new LoggedWarnings { Level = LogLevel.Information };
        var app = await Application.StartAsync(
            all => services(all.AddSingleton<ILoggerFactory>(log)), web => web.MapGossip());
        return new(app, log);
    }

    /// <summary>Only a node in the application's actor system starts without its port.</summary>
    public static Task<ServedApplication> StartInActorSystemAsync(GossipOptions options) =>
        StartAsync(services => services.AddGossipNode().AddHealthChecks().Services
            .AddAkka("shop", akka => akka.WithGossip(options)));

    public async Task<HealthReportEntry> CheckAsync(string check)
    {
        var health = app.App.Services.GetRequiredService<HealthCheckService>();
        return (await health.CheckHealthAsync(each => each.Name == check)).Entries[check];
    }

    public Task<string> GetAsync(string path) => app.TextAsync($"GET /gossip{path}");

    public async Task<string> RunStatusAsync(params string[] flags) =>
        (await InProcess.RunAsync(["status", "--api", Api, .. flags])).Output;

    /// <summary>Waits until all four displays show a text as part of a problem.</summary>
    public async Task ExpectShownAsync(IPage dashboard, string text, string check = "gossip")
    {
        await UntilAsync(texts => Array.TrueForAll(
            texts,
            shown => shown.Contains("degraded", StringComparison.OrdinalIgnoreCase)
                && shown.Contains(text, StringComparison.Ordinal)),
            check);
        await Expect(dashboard.Locator("#verdict")).ToContainTextAsync(text);
    }

    /// <summary>Waits until no display shows the text any longer.</summary>
    public async Task ExpectClearedAsync(IPage dashboard, string text, string check = "gossip")
    {
        await UntilAsync(
            texts => !Array.Exists(texts, shown => shown.Contains(text, StringComparison.Ordinal)),
            check);
        await Expect(dashboard.Locator("#verdict")).Not.ToContainTextAsync(text);
    }

    public ValueTask DisposeAsync() => app.DisposeAsync();

    private Task UntilAsync(Func<string[], bool> condition, string check)
    {
        string[] texts = [];
        return Cluster.UntilAsync(
            async () =>
            {
                var health = await CheckAsync(check);
                texts =
                [
                    $"{health.Status} {health.Description}",
                    await GetAsync("/readyz"),
                    await RunStatusAsync(),
                ];
                return condition(texts);
            },
            () => string.Join("\n---\n", texts));
    }
}
