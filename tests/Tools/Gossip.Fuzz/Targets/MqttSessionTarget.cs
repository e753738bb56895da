using Gossip.Fuzz.Inputs;
using Gossip.Fuzz.Loops;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;

namespace Gossip.Fuzz.Targets;

/// <summary>The stored record of an MQTT session, which any writer of its topic can set.</summary>
internal sealed class MqttSessionTarget : Target
{
    private static readonly ClientMessage Will = new(
        "status", "offline"u8.ToArray(), new Dictionary<string, string> { ["mqtt-qos"] = "1" },
        IsRetained: true, TimeSpan.FromHours(1));

    private static readonly StoredExchanges Exchanges = new(Salt: 5, Block: 1)
    {
        IsComplete = true,
        Inbound = [(1, 2)],
        Doubted = [34],
        Outbound = [new(new(2, true, [7]) { PacketId = 33 }, IsReceived: false) { Copy = Will }],
    };

    public override string Name => "mqtt-session";

    /// <summary>A subscription or a header of a few bytes becomes several objects.</summary>
    public override long Allowance(byte[] input) => (60L * input.Length) + (64 * 1024);

    public override IEnumerable<byte[]> Samples(Random random)
    {
        while (true)
        {
            yield return SessionRecordFormat.Encode(
                new(new("pump", "7"), random.NextInt64(), random.Next())
                {
                    Expiry = TimeSpan.FromSeconds(random.Next()),
                    DisconnectedAt = random.Next(2) == 0 ? DateTimeOffset.UnixEpoch : null,
                    Subscriptions = [new("a/+", random.Next(3)), new("$share/g/#", 1) { Id = 9 }],
                    Cursor = "cursor",
                    Fork = random.Next(2) == 0 ? new(3) { Removed = ["b"] } : null,
                    Exchanges = random.Next(2) == 0 ? Exchanges : null,
                    Will = random.Next(2) == 0 ? Will : null,
                });
        }
    }

    public override byte[] Mutate(byte[] input, byte[] other, Random random) =>
        Havoc.Mutate(input, other, random);

    public override Func<object?> Decoding(byte[] input) =>
        () => SessionRecordFormat.TryDecode(input);

    public override string Judge(byte[] input, object? result)
    {
        if (result is not SessionRecord record)
        {
            return "refused";
        }

        var bytes = SessionRecordFormat.Encode(record);
        return record.Version >= 0 && SessionRecordFormat.TryDecode(bytes) is { } again
            && SessionRecordFormat.Encode(again).AsSpan().SequenceEqual(bytes)
                ? record.CanResumeAt(record.SeenAt + record.WillDelay) ? "resumable" : "ended"
                : throw new BrokenPromiseException("a record changes when it is written again");
    }
}
