using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.AspNetCore.SignalR;
using Gossip.AspNetCore.Tests.Embedded;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.Tests.SignalR;

/// <summary>An application with two hubs, both protocols and the backplane.</summary>
internal sealed class WebInstance(Application app, GossipNode node) : IAsyncDisposable
{
    private static readonly TimeSpan Never = TimeSpan.FromHours(1);

    private readonly ConcurrentQueue<HubClient> _clients = new();

    public GossipNode Node => node;

    public string Address => app.Address;

    public string? Application => Get<IOptions<GossipBackplaneOptions>>().Value.ApplicationName;

    public IHubContext<ChatHub> Chat => Get<IHubContext<ChatHub>>();

    public IHubContext<NewsHub> News => Get<IHubContext<NewsHub>>();

    public Backplane Backplane => Get<BackplaneService>().Current!;

    public static async Task<WebInstance> StartAsync(
        GossipNode node, TimeProvider clock, ILoggerFactory logs,
        Action<GossipBackplaneOptions> configure) => new(
        await Embedded.Application.StartAsync(
            services =>
            {
                AddHubs(services).AddGossipBackplane(configure);
                services.AddSingleton(node).AddSingleton<IGossipPublisher>(node).AddSingleton(logs)
                    .AddSingleton(clock);
            },
            MapHubs),
        node);

    public static ISignalRServerBuilder AddHubs(IServiceCollection services) => services
        .Configure<HostOptions>(host => host.ShutdownTimeout = HubClient.Deadline)
        .AddSingleton<IUserIdProvider, UserInQuery>()
        .AddSignalR(SetLongTimeouts).AddMessagePackProtocol();

    public static void MapHubs(WebApplication web)
    {
        web.MapHub<NewsHub>("/news");
        web.MapHub<ChatHub>("/chat-roomy", endpoint =>
            endpoint.TransportMaxBufferSize = endpoint.ApplicationMaxBufferSize = 64 << 20);
        web.MapHub<ChatHub>("/chat", endpoint =>
        {
            endpoint.TransportSendTimeout = Never;
            endpoint.WebSockets.CloseTimeout = HubClient.Deadline;
            endpoint.AllowStatefulReconnects = true;
        });
    }

    public async Task<HubClient> ConnectAsync(
        string path = "chat", bool usesMessagePack = false, bool isStateful = false)
    {
        var client = await HubClient.ConnectAsync($"{Address}/{path}", usesMessagePack, isStateful);
        _clients.Enqueue(client);
        return client;
    }

    /// <summary>Announces the shutdown. The web server runs until <see cref="StopAsync"/>.
    /// </summary>
    public void BeginStop() => app.App.Lifetime.StopApplication();

    public async Task StopAsync()
    {
        while (_clients.TryDequeue(out var client))
        {
            await client.DisposeAsync();
        }

        await app.App.StopAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        await app.DisposeAsync();
    }

    private static void SetLongTimeouts(HubOptions hubs)
    {
        hubs.HandshakeTimeout = Never;
        hubs.ClientTimeoutInterval = 10 * BackplaneRig.InstanceTimeout;
        hubs.MaximumReceiveMessageSize = null;
    }

    private T Get<T>()
        where T : notnull => app.App.Services.GetRequiredService<T>();

    internal class ChatHub : Hub
    {
        /// <summary>SignalR calls no hub method before the backplane knows the connection.
        /// </summary>
        public string GetId() => Context.ConnectionId;

        public async Task Export(int count, int size, ExportEnding ending)
        {
            var row = new string('x', size);
            for (var i = 0; i < count; i++)
            {
                var sending = Clients.Caller.SendAsync("Row", row);
                await (ending == ExportEnding.ReturnWithoutAwaiting ? Task.CompletedTask : sending);
            }

            if (ending == ExportEnding.Abort)
            {
                Context.Abort();
            }
        }

        public async Task Broadcast(int count, int size, ExportEnding ending)
        {
            var sending = Task.WhenAll(Enumerable.Repeat(new string('x', size), count)
                .Select(row => Clients.All.SendAsync("Row", row)));
            await (ending == ExportEnding.ReturnWithoutAwaiting ? Task.CompletedTask : sending);
            if (ending == ExportEnding.Abort)
            {
                Context.Abort();
            }
        }
    }

    internal sealed class NewsHub : ChatHub;

    private sealed class UserInQuery : IUserIdProvider
    {
        public string? GetUserId(HubConnectionContext connection) =>
            connection.GetHttpContext()!.Request.Query["user"];
    }
}
