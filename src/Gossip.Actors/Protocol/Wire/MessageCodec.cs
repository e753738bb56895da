using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>
/// Encodes and decodes messages. Pure: no I/O, no clock, and nothing a peer sends can make it
/// throw. Signatures are not checked here, but before an entry is stored.
/// </summary>
internal static class MessageCodec
{
    /// <summary>Encodes a message. Before the peer's hello the names are null.</summary>
    public static byte[] Encode(GossipMessage message, TopicTokens? names) =>
        MessageEncoder.Encode(message, names);

    /// <summary>
    /// Decodes a frame. The entries of the message are slices of these bytes, which must not change
    /// any more.
    /// </summary>
    public static DecodeResult Decode(
        ReadOnlyMemory<byte> frame,
        TopicTokens? names,
        GossipLimitOptions sizes) =>
        new MessageDecoder(names, sizes, takesCompressed: true).Decode(frame);

    /// <summary>Decodes a frame; a compressed one only where the options say so.</summary>
    internal static DecodeResult Decode(
        ReadOnlyMemory<byte> frame,
        TopicTokens? names,
        GossipOptions options) =>
        new MessageDecoder(names, options.Sizes, options.Compression != Compression.Off)
            .Decode(frame);

    /// <summary>
    /// Splits items into parts of a quarter MiB, which fit a frame and hardly delay control.
    /// </summary>
    internal static IEnumerable<ImmutableArray<T>> Split<T>(
        IEnumerable<T> items, Func<T, int> sizeOf)
    {
        const int PartBytes = 256 * 1024;
        var part = ImmutableArray.CreateBuilder<T>();
        var bytes = 0;
        foreach (var item in items)
        {
            if (part.Count > 0 && bytes + sizeOf(item) > PartBytes)
            {
                yield return part.DrainToImmutable();
                bytes = 0;
            }

            part.Add(item);
            bytes += sizeOf(item);
        }

        if (part.Count > 0)
        {
            yield return part.DrainToImmutable();
        }
    }

    /// <summary>Returns a message's name on the wire, whatever the types are called.</summary>
    public static string NameOf(GossipMessage message) => message switch
    {
        GossipMessage.Announcement => "Announcement",
        GossipMessage.PullRequest => "PullRequest",
        GossipMessage.PullResponse => "PullResponse",
        GossipMessage.AntiEntropy => "AntiEntropy",
        GossipMessage.ErasureRequest => "ErasureRequest",
        GossipMessage.ErasureResponse => "ErasureResponse",
        GossipMessage.Hello => "Hello",
        GossipMessage.Goodbye => "Goodbye",
        GossipMessage.Ping => "Ping",
        GossipMessage.Pong => "Pong",
        GossipMessage.Subscribe => "Subscribe",
        GossipMessage.Unsubscribe => "Unsubscribe",
        GossipMessage.Heads => "Heads",
        GossipMessage.Graft => "Graft",
        GossipMessage.Prune => "Prune",
        GossipMessage.Choke => "Choke",
        GossipMessage.Unchoke => "Unchoke",
        GossipMessage.PeersRequest => "PeersRequest",
        GossipMessage.PeersResponse => "PeersResponse",
        GossipMessage.EntryQuery => "EntryQuery",
        GossipMessage.EntryReport => "EntryReport",
        GossipMessage.PolicyOffer => "PolicyOffer",
        GossipMessage.GroupReport => "GroupReport",
        GossipMessage.PeerRemovals => "PeerRemovals",
        GossipMessage.LogClaim => "LogClaim",
        GossipMessage.LogVerdict => "LogVerdict",
        GossipMessage.ReturnedEntries => "ReturnedEntries",
        GossipMessage.ForkEvidence => "ForkEvidence",
        GossipMessage.DirectMessages => "DirectMessages",
        _ => throw new System.Diagnostics.UnreachableException(
            $"BUG! {message.GetType().Name} has no name on the wire."),
    };

    /// <summary>Returns a message's priority, for when a link cannot take everything.</summary>
    public static SendPriority ClassOf(GossipMessage message) => message switch
    {
        GossipMessage.Announcement { IsRelayed: false } => SendPriority.Own,
        GossipMessage.Announcement or GossipMessage.PolicyOffer => SendPriority.Relayed,
        GossipMessage.PullResponse or GossipMessage.Heads or GossipMessage.PeersResponse
            or GossipMessage.EntryQuery or GossipMessage.EntryReport => SendPriority.Relayed,
        GossipMessage.ErasureResponse or GossipMessage.LogGuard => SendPriority.Relayed,
        GossipMessage.DirectMessages => SendPriority.Direct,
        _ => SendPriority.Control,
    };
}
