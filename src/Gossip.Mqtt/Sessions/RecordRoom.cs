using System.Numerics;
using System.Text;
using static Gossip.Mqtt.Sessions.SubscriptionSections;

namespace Gossip.Mqtt.Sessions;

/// <summary>Decides what fits into a session's record, which is one payload.</summary>
/// <param name="payloadLimit">The node's limit on payloads.</param>
/// <param name="empty">The record without subscriptions. Its sections do not count.</param>
internal sealed class RecordRoom(int payloadLimit, SessionRecord empty)
{
    /// <summary>The room for a cursor that grows, and for the block of packet ids.</summary>
    private const int ReserveMax = 1024;

    /// <summary>The bytes of a subscription's QoS and two flags.</summary>
    private const int OptionBytes = 3;

    private const int OrdinaryFilterBytes = 60;

    /// <summary>The ways to make a record smaller, the most harmless first.</summary>
    private static readonly Func<SessionRecord, SessionRecord>[] Reductions =
    [
        record => record with { Details = null },
        record => Change(record, s => s with { MadeAt = null }),
        record => Change(
            record, s => s with { RetainedAfter = s.RetainedAfter is null ? null : "" }),
        record => Change(record, s => s with { Start = null }),
        record => record with
        {
            Exchanges = record.Exchanges is { } exchanges
                ? exchanges.WithoutOutbound() with { IsComplete = false, Inbound = [] }
                : null,
        },
        record => Change(record, s => s with { RetainedAfter = null }),
        record => record with { Corrections = [] },
        record => record with { Fork = record.Fork is { } f ? f with { Removed = [] } : null },
        WithoutSections,
    ];

    private readonly int _bytes =
        BytesMax(payloadLimit) - SessionRecordFormat.Encode(WithoutSections(empty)).Length;

    public static int CountOrdinarySubscriptions(int payloadLimit) =>
        BytesMax(payloadLimit) / SizeOf(new(new('x', OrdinaryFilterBytes), 1));

    /// <summary>Returns the bytes of a subscription without its part of the sections.</summary>
    public static int SizeOf(ClientSubscription subscription) => OptionBytes
        + SizeOfText(subscription.Filter) + SizeOfNumber(subscription.Id)
        + SizeOfText(subscription.GroupStart);

    /// <summary>
    /// Encodes a record, and leaves out as much of its sections as the limit requires. The result
    /// exceeds the limit if that is not enough.
    /// </summary>
    public static byte[] EncodeReduced(SessionRecord record, int limit)
    {
        var bytes = SessionRecordFormat.Encode(record);
        for (var step = 0; bytes.Length > limit && step < Reductions.Length; step++)
        {
            record = Reductions[step](record);
            bytes = SessionRecordFormat.Encode(record);
        }

        return bytes;
    }

    public bool Fits(int subscriptionBytes) => subscriptionBytes <= _bytes;

    public bool Fits(IEnumerable<ClientSubscription> subscriptions) =>
        Fits(subscriptions.Sum(SizeOf));

    /// <summary>A low limit has a smaller reserve, so that room for subscriptions remains.
    /// </summary>
    private static int BytesMax(int payloadLimit) =>
        payloadLimit - Math.Min(ReserveMax, payloadLimit / 16);

    private static int SizeOfNumber(uint number) => (BitOperations.Log2(number) / 7) + 1;

    private static int SizeOfText(string text)
    {
        var bytes = Encoding.UTF8.GetByteCount(text);
        return SizeOfNumber((uint)bytes) + bytes;
    }

    private static SessionRecord WithoutSections(SessionRecord record) =>
        record with
        {
            Corrections = [],
            Exchanges = null,
            Fork = null,
            Details = null,
            BridgeCursor = null,
        };
}
