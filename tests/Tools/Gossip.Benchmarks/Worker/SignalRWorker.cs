using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gossip.Benchmarks.Worker;

/// <summary>An ASP.NET Core application with one hub, which broadcasts each payload.</summary>
/// <param name="backplane"><see cref="OwnBackplane"/>, or the address of a Redis server.</param>
internal sealed class SignalRWorker(string backplane) : WorkerLoop
{
    public const string Verb = "signalr-worker";
    public const string OwnBackplane = "gossip";

    private WebApplication? _app;
    private IClientProxy? _all;

    protected override async Task<string> StartAsync(string[] others, JsonObject question)
    {
        var builder = WebApplication.CreateSlimBuilder(["--urls", "http://127.0.0.1:0"]);
        builder.Logging.SetMinimumLevel(LogLevel.Warning)
            .AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);

        // The benchmark's clients only listen, and send no pings.
        var signalR = builder.Services.AddSignalR(
            hubs => hubs.ClientTimeoutInterval = TimeSpan.FromHours(1));
        if (backplane == OwnBackplane)
        {
            // A busy machine must not make an instance count as lost.
            signalR.AddGossipBackplane(o => o.InstanceTimeout = TimeSpan.FromSeconds(90));
            builder.Services.AddGossip(new GossipOptions
            {
                DataDirectory = (string)question["directory"]!,
                Listen = (string)question["listen"]!,
                Bootstrap = others,
            });
        }
        else
        {
            signalR.AddStackExchangeRedis(backplane);
        }

        _app = builder.Build();
        _app.MapHub<ChatHub>("/chat");
        await _app.StartAsync();
        _all = _app.Services.GetRequiredService<IHubContext<ChatHub>>().Clients.All;
        return Node?.Address ?? "";
    }

    private GossipNode? Node => _app!.Services.GetService<GossipNode>();

    protected override Task PublishAsync(byte[] payload) => _all!.SendAsync("Sample", payload);

    protected override async Task<JsonObject> AnswerAsync(string what, JsonObject question) =>
        what switch
        {
            "status" => new()
            {
                ["url"] = $"{_app!.Urls.Single()}/chat",
                ["peers"] = Node?.Peers().Count(peer => peer.State == "connected") ?? int.MaxValue,
            },
            _ => await base.AnswerAsync(what, question),
        };

    /// <summary>The benchmark's clients wait for Welcome, and the tests call the methods.</summary>
    internal sealed class ChatHub : Hub
    {
        public override Task OnConnectedAsync() => Clients.Caller.SendAsync("Welcome");

        public Task Join(string connection, string group) =>
            Groups.AddToGroupAsync(connection, group);

        public Task Say(string group, string text) => Clients.Group(group).SendAsync("Hear", text);

        /// <summary>Returns the client's answer, or the name of the exception.</summary>
        public async Task<string> Ask(string connection)
        {
            try
            {
                return await Clients.Client(connection)
                    .InvokeAsync<string>("Answer", Context.ConnectionAborted);
            }
            catch (IOException e)
            {
                return e.GetType().Name;
            }
        }
    }
}
