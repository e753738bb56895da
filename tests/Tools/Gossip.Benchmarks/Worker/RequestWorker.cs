using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Benchmarks.Peers;
using Microsoft.Extensions.Logging.Abstractions;
using NATS.Client.Core;

namespace Gossip.Benchmarks.Worker;

/// <summary>A process that sends requests or, if it subscribes, returns each as its reply.
/// </summary>
internal abstract class RequestWorker : CallingWorker
{
    public const string GossipVerb = "request-node";
    public const string NatsVerb = "request-nats";

    private const string Topic = "echo";

    public sealed class OfGossip : RequestWorker
    {
        private static readonly GossipRequestOptions Patient =
            new() { Timeout = Brokers.StartDeadline, ResponderWait = Brokers.StartDeadline };

        private GossipNode _node = null!;

        protected override Task PublishAsync(byte[] payload) =>
            _node.RequestAsync<byte[], byte[]>(Topic, payload, Patient);

        protected override async Task<string> StartAsync(string[] others, JsonObject question)
        {
            var options = new GossipOptions
            {
                Network = NodeWorker.Network,
                DataDirectory = (string)question["directory"]!,
                Listen = (string)question["listen"]!,
                Bootstrap = others,
            };
            _node = await GossipNode.StartAsync(
                options, NullLoggerFactory.Instance, TimeProvider.System);
            if (Subscribes(question))
            {
                await _node.StartResponderAsync<byte[], byte[]>(
                    Topic, (request, _) => Task.FromResult(request.Value));
            }

            return _node.Address!;
        }
    }

    public sealed class OfNats : RequestWorker
    {
        private NatsConnection _connection = null!;

        protected override Task PublishAsync(byte[] payload) =>
            _connection.RequestAsync<byte[], byte[]>(Topic, payload).AsTask();

        protected override async Task<string> StartAsync(string[] others, JsonObject question)
        {
            _connection = NatsWorker.Connect(others[0]);
            if (Subscribes(question))
            {
                var requests = await _connection.SubscribeCoreAsync<byte[]>(Topic, "workers");
                Receiver.Following = Task.Run(async () =>
                {
                    await foreach (var request in requests.Msgs.ReadAllAsync())
                    {
                        await request.ReplyAsync(request.Data);
                    }
                });
            }

            await _connection.PingAsync();
            return "";
        }
    }
}
