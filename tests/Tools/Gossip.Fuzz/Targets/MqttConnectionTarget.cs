using System.IO.Pipelines;
using System.Threading.Channels;
using Gossip.Actors;
using Gossip.Fuzz.Inputs;
using Gossip.Fuzz.Loops;
using Gossip.Mqtt;
using Gossip.Tests;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Fuzz.Targets;

/// <summary>
/// A whole connection to a running MQTT listener. It must end without an internal error, and
/// another client must still be served. Sessions and retained messages remain for later inputs, so
/// a finding can depend on earlier ones. The node's threads fill the coverage map, so the search is
/// mostly random.
/// </summary>
internal sealed class MqttConnectionTarget : Target
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1);

    /// <summary>It runs until the process ends.</summary>
    private static readonly Lazy<Server> Shared = new(() => Wait(Server.StartAsync));

    public override string Name => "mqtt-connection";

    public override int BytesMax => 2048;

    public override IEnumerable<byte[]> Samples(Random random) => MqttStreams.Samples(random);

    public override byte[] Mutate(byte[] input, byte[] other, Random random) =>
        MqttStreams.Mutate(input, other, random);

    public override Func<object?> Decoding(byte[] input)
    {
        var server = Shared.Value;
        return () => Wait(() => server.ServeAsync(input));
    }

    public override string Judge(byte[] input, object? result) =>
        MqttStreams.Split((byte[])result!) switch
        {
            [] => "no answer",
            [(0x20, [_, 0, ..]), .., (0xE0, [var reason, ..])] => $"closed with {reason:X2}",
            [(0x20, [_, 0, ..]), ..] => "served",
            [(0x20, [0, var reason, ..])] => $"refused with {reason:X2}",
            _ => throw new BrokenPromiseException("packets were sent without a good CONNACK"),
        };

    private static T Wait<T>(Func<Task<T>> work) =>
        Task.Run(work).WaitAsync(Deadline).GetAwaiter().GetResult();

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed class Server(
        MqttListener listener, PlainMqttClient bystander, ChannelReader<bool> echoes)
    {
        private long Errors => listener.Status().Refusals.GetValueOrDefault("unspecified-error");

        public static async Task<Server> StartAsync()
        {
            var node = await GossipNode.StartAsync(
                new() { Listen = null, AllowInMemory = true },
                NullLoggerFactory.Instance, TimeProvider.System, default);
            var listener = await MqttListener.StartAsync(
                node, new() { Listen = ["127.0.0.1:0"], KeepBytes = 16 << 20 });
            var echoes = Channel.CreateUnbounded<bool>();
            var bystander = new PlainMqttClient("bystander")
            {
                OnMessage = payload => echoes.Writer.TryWrite(payload.SequenceEqual("echo"u8)),
            };
            await bystander.TryConnectAsync(listener.Addresses[0]);
            await bystander.SubscribeAsync("#");
            var server = new Server(listener, bystander, echoes.Reader);

            // The first connections compile so much code that the watchdog would see a hang.
            foreach (var sample in MqttStreams.Samples(new Random(0)).Take(20))
            {
                await server.ServeAsync(sample);
            }

            return server;
        }

        /// <summary>Returns what the listener answered.</summary>
        public async Task<byte[]> ServeAsync(byte[] input)
        {
            var errors = Errors;
            using var sent = new MemoryStream(input);
            using var answer = new MemoryStream();
            await listener.ServeAsync(
                new Transport(PipeReader.Create(sent), PipeWriter.Create(answer)));
            await bystander.PublishAsync("bystander", "echo"u8);
            await echoes.ReadAllAsync().FirstAsync(isEcho => isEcho);
            var problems = listener.Status().Problems;
            return Errors == errors && problems.Count == 0
                ? answer.ToArray()
                : throw new BrokenPromiseException($"internal error {string.Join(' ', problems)}");
        }
    }
}
