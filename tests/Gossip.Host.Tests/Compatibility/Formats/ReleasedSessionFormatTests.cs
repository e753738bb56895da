using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Tests;
using Gossip.Tests.Releases;

namespace Gossip.Host.Tests.Compatibility.Formats;

/// <summary>Pins the record of an MQTT session with every section that a handover needs.</summary>
[Slow]
public sealed class ReleasedSessionFormatTests() : ReleasedFormat("mqtt-sessions")
{
    private const string Amended = "amended";
    private const string Salvaged = "salvaged";

    private static readonly DateTimeOffset Start = new(2040, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private static readonly ClientMessage Retained = new(
        "status/1", "off"u8.ToArray(), new Dictionary<string, string> { ["to"] = "Zoë" },
        IsRetained: true, TimeSpan.FromHours(2));

    private static readonly StoredExchanges Exchanges = new(Salt: -7, Block: 300)
    {
        IsComplete = true,
        SentCursor = "sent",
        Doubted = [11],
        Inbound = [(12, 0xfedcba98)],
        Outbound =
        [
            new(new(Qos: 2, Retain: false, [7, 300]) { PacketId = 13 }, IsReceived: true),
            new(new(Qos: 2, Retain: false, null) { PacketId = 14 }, IsReceived: false)
            {
                HoldsCursor = true,
                MessageId = "id",
                ExpiresAt = Start.AddHours(3),
            },
            new(new(Qos: 1, Retain: true, null) { PacketId = 15 }, IsReceived: false)
            {
                RetainedName = "config/1",
                Copy = Retained,
            },
        ],
    };

    private static readonly SessionRecord Bare =
        new(new("plant/1", "meter/2"), Listener: -2, Connection: 3000);

    private static readonly SessionRecord Whole = Bare with
    {
        Writes = 4,
        SeenAt = Start,
        DisconnectedAt = Start.AddMinutes(1),
        Expiry = TimeSpan.FromDays(1),
        Cursor = "cursor",
        BridgeCursor = "bridge",
        HasUsedQos2 = true,
        Subscriptions =
        [
            new("a/#", 2) { NoLocal = true, Id = 7, Start = new("start"), RetainedAfter = "a/1" },
            new("b/+", 0) { RetainAsPublished = true, MadeAt = TimeSpan.FromSeconds(5) },
            new("$share/crew/c", 1) { GroupStart = "group" },
        ],
        Corrections = ["a/2", "a/3"],
        Will = Retained,
        WillDelay = TimeSpan.FromMinutes(30),
        Exchanges = Exchanges,
        Fork = new(Version: 2000) { Parent = 1000, HasSentValues = true, Removed = ["d/#"] },
        Details = new("192.0.2.1:50000", ProtocolLevel: 5, TimeSpan.FromMinutes(4))
        {
            Waiting = new(Messages: 200, MayHaveMore: true),
            SubscriptionCount = 3,
            Excerpt = [new("a/#", 2)],
        },
    };

    private protected override async Task<RecordedMessage[]> WriteSamplesAsync() =>
    [
        await WriteWholeAsync(Whole) with { Name = "whole" },
        await WriteWholeAsync(Bare with { IsDeletion = true }) with { Name = "deleted" },
        await WriteAmendedAsync(new(Base: 2, Removed: ["e/#"], Whole)) with { Name = Amended },
        await WriteSalvagedAsync(Whole.Settle(Start)) with { Name = Salvaged },
    ];

    private protected override async Task<RecordedMessage> ReadAndRewriteAsync(
        RecordedMessage recorded)
    {
        if (recorded.Name == Amended)
        {
            Assert.Equal(SessionStore.KeyOf(Bare.Client), SessionStore.KeyAmendedBy(recorded.Key!));
            var amendment = SessionAmendment.TryDecode(recorded.GetData());
            Assert.NotNull(amendment);
            return await WriteAmendedAsync(amendment);
        }

        await using var rig = await ClientsTopicRig.StartWithAsync(recorded);
        var store = new SessionStore(rig.Context, rig.Topic);
        if (recorded.Name == Salvaged)
        {
            var salvaged = await store.FindSalvagedAsync(Bare.Client, default);
            Assert.NotNull(salvaged);
            return await WriteSalvagedAsync(salvaged);
        }

        var whole = await store.FindAsync(Bare.Client, default);
        Assert.NotNull(whole);
        return await WriteWholeAsync(whole);
    }

    private static Task<RecordedMessage> WriteWholeAsync(SessionRecord record) =>
        WriteAsync(store => store.SaveAsync([record], default));

    private static Task<RecordedMessage> WriteAmendedAsync(SessionAmendment amendment) =>
        WriteAsync(store => store.SaveForAnswerAsync(amendment, default));

    private static Task<RecordedMessage> WriteSalvagedAsync(SessionRecord record) =>
        WriteAsync(store => store.SaveSalvagedAsync([record], default));

    private static async Task<RecordedMessage> WriteAsync(Func<SessionStore, Task> save)
    {
        await using var rig = await ClientsTopicRig.StartAsync();
        await save(new(rig.Context, rig.Topic));
        return await rig.ReadSingleValueAsync();
    }
}
