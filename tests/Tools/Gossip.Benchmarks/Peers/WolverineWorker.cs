using System.Text.Json.Nodes;
using Gossip.Benchmarks.Worker;
using JasperFx.CodeGeneration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Wolverine;
using Wolverine.Postgresql;
using Wolverine.Runtime;
using Wolverine.Runtime.Handlers;

namespace Gossip.Benchmarks.Peers;

/// <summary>
/// An instance with Wolverine's PostgreSQL transport, in its fastest setup that loses no message.
/// </summary>
internal sealed class WolverineWorker : WorkerLoop
{
    private const string Queue = "benchmark";

    /// <summary>The default of 20 would need more round trips.</summary>
    private const int MessagesPerReceive = 200;

    /// <summary>The default is five seconds. Notifications end most waits before this.</summary>
    private static readonly TimeSpan PollingInterval = TimeSpan.FromMilliseconds(100);

    private IHost _host = null!;

    /// <summary>The instances have no connections with each other for which to wait.</summary>
    protected override async Task<JsonObject> AnswerAsync(string what, JsonObject question) =>
        what == "status"
            ? new() { ["peers"] = int.MaxValue }
            : await base.AnswerAsync(what, question);

    protected override async Task<string> StartAsync(string[] others, JsonObject question)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddLogging();
        builder.UseWolverine(options => Configure(options, question));
        _host = builder.Build();
        await _host.StartAsync();
        return "";
    }

    protected override Task PublishAsync(byte[] payload) =>
        new MessageBus(_host.Services.GetRequiredService<IWolverineRuntime>())
            .SendAsync(new Message(payload)).AsTask();

    private void Configure(WolverineOptions options, JsonObject question)
    {
        // The handler is the class that Wolverine would otherwise compile at the start.
        options.CodeGeneration.TypeLoadMode = TypeLoadMode.Static;
        options.Discovery.DisableConventionalDiscovery();
        options.Policies.DisableConventionalLocalRouting();
        options.AddMessageHandler(new Handler(Receiver));
        options.UsePostgresqlPersistenceAndTransport((string)question["database"]!)
            .AutoProvision()
            .EnableQueueNotifications();

        // A send returns when the outbox has committed it. The other mode only fills a buffer.
        options.PublishMessage<Message>().ToPostgresqlQueue(Queue).UseDurableOutbox();
        if (Subscribes(question))
        {
            options.ListenToPostgresqlQueue(Queue)
                .MaximumMessagesToReceive(MessagesPerReceive)
                .PollingInterval(PollingInterval)
                .UseDurableInbox();
        }
    }

    /// <summary>It is stored as its bytes, without JSON.</summary>
    private sealed record Message(byte[] Payload) : ISerializable
    {
        public static object Read(byte[] bytes) => new Message(bytes);

        public byte[] Write() => Payload;
    }

    private sealed class Handler(Receiver receiver) : MessageHandler<Message>
    {
        protected override Task HandleAsync(
            Message message, MessageContext context, CancellationToken cancellation)
        {
            receiver.Take(message.Payload);
            return Task.CompletedTask;
        }
    }
}
