using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.FusionCache;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using ZiggyCreatures.Caching.Fusion;

namespace Gossip.Tests.Releases;

/// <summary>
/// An application with a responder and both backplanes. It is compiled against a release and
/// against the current build, so it can use only released API.
/// </summary>
internal static class PeerApplication
{
    public const string Old = "old";
    public const string Current = "current";
    public const string QuoteTopic = "quotes";

    private const string HubPath = "/hub";

    /// <summary>Longer than any test, so that nothing expires on a slow machine.</summary>
    public static readonly TimeSpan Never = TimeSpan.FromHours(1);

    /// <param name="name">The subject of the requests that this instance answers.</param>
    /// <param name="secretFile">The file with the member secret.</param>
    /// <param name="bootstrap">The nodes to dial.</param>
    public static async Task<WebApplication> StartAsync(
        string name, string secretFile, params string[] bootstrap)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Logging.SetMinimumLevel(LogLevel.Error)
            .AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);
        builder.Services.AddGossip(CreateOptions(secretFile, bootstrap))
            .AddMessage<QuoteRequest>("quote-request")
            .AddMessage<Quote>("quote");
        builder.Services.AddFusionCache().WithGossipBackplane().WithDefaultEntryOptions(
            new FusionCacheEntryOptions(Never) { AllowBackgroundBackplaneOperations = false });
        builder.Services.AddSignalR(ConfigureHubs).AddGossipBackplane(backplane =>
        {
            backplane.ApplicationName = "shop";
            backplane.InstanceTimeout = Never;
        });

        var app = builder.Build();
        app.MapHub<PeerHub>(HubPath);
        await app.StartAsync();
        await app.Services.GetRequiredService<GossipNode>()
            .StartResponderAsync<QuoteRequest, Quote>(
                QuoteTopic,
                (request, _) => Task.FromResult(Answer(name, request)),
                new() { AcceptsSubject = subject => subject == name });
        return app;
    }

    public static string GetHubUrl(WebApplication app) => app.Urls.Single() + HubPath;

    private static GossipOptions CreateOptions(string secretFile, string[] bootstrap) => new()
    {
        DataDirectory = null,
        Listen = "127.0.0.1:0",
        Bootstrap = [.. bootstrap],
        MemberSecretFile = secretFile,
        Cluster = false,
        Discovery = new() { Multicast = MulticastMode.Off },
        Retention = new() { MemoryKeep = Never },
        Times = new()
        {
            HandshakeTimeout = TimeSpan.FromMinutes(1),
            IdleTimeout = TimeSpan.FromMinutes(2),
            PullTimeout = TimeSpan.FromMinutes(1),
            WriteTimeout = TimeSpan.FromMinutes(1),
        },
    };

    private static void ConfigureHubs(HubOptions hubs)
    {
        hubs.EnableDetailedErrors = true;
        hubs.HandshakeTimeout = Never;
        hubs.ClientTimeoutInterval = Never;
    }

    private static Quote Answer(string name, Message<QuoteRequest> request) =>
        request.Value.Product == "apple"
            ? new($"{name} offers an apple to {request.Headers["to"]}")
            : throw new ResponderException("sold-out", $"{name} has no {request.Value.Product}");

    internal sealed record QuoteRequest(string Product);

    internal sealed record Quote(string Text);
}
