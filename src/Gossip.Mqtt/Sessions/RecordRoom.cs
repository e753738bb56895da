using System.Text;

namespace Gossip.Mqtt.Sessions;

/// <summary>Decides whether subscriptions fit into a session's record, which is one payload.
/// </summary>
/// <param name="payloadLimit">The node's limit on payloads.</param>
/// <param name="empty">The record without subscriptions and sections.</param>
internal sealed class RecordRoom(int payloadLimit, SessionRecord empty)
{
    /// <summary>The room for the sections of a record, and for a cursor that grows.</summary>
    private const int ReserveMax = 48 * 1024;

    /// <summary>The most bytes of a subscription's options, identifier and lengths.</summary>
    private const int SubscriptionOverhead = 11;

    private const int OrdinaryFilterBytes = 60;

    private readonly int _bytes = BytesMax(payloadLimit) - SessionRecordFormat.Encode(empty).Length;

    public static int CountOrdinarySubscriptions(int payloadLimit) =>
        BytesMax(payloadLimit) / (OrdinaryFilterBytes + SubscriptionOverhead);

    public static int SizeOf(ClientSubscription subscription) => SubscriptionOverhead
        + Encoding.UTF8.GetByteCount(subscription.Filter) + subscription.GroupStart.Length;

    public bool Fits(IEnumerable<ClientSubscription> subscriptions) =>
        subscriptions.Sum(SizeOf) <= _bytes;

    /// <summary>A low limit has a smaller reserve, so that room for subscriptions remains.
    /// </summary>
    private static int BytesMax(int payloadLimit) =>
        payloadLimit - Math.Min(ReserveMax, payloadLimit / 4);
}
