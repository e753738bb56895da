using System.Globalization;
using Google.Protobuf;

namespace Gossip.Actors.Protocol.Peers;

/// <summary>
/// Address of a node, signed by that node. Relayed as the bytes that were signed, so that nobody
/// can change it, and fields of a later version are passed on. The newest by time counts.
/// </summary>
/// <param name="Did">The node; whoever answers at the address must prove its key.</param>
/// <param name="Network">The only network in which the record counts.</param>
/// <param name="Address">HOST:PORT.</param>
/// <param name="Time">When it was signed, in Unix milliseconds.</param>
/// <param name="Bytes">What is signed: all of the above.</param>
/// <param name="Signature">By the node, over the bytes.</param>
internal sealed record PeerRecord(
    Did Did,
    string Network,
    string Address,
    long Time,
    ReadOnlyMemory<byte> Bytes,
    ReadOnlyMemory<byte> Signature)
{
    /// <summary>
    /// Age at which a record is forgotten: nodes that are gone for good do not fill every list.
    /// </summary>
    internal static readonly TimeSpan Lifetime = TimeSpan.FromDays(7);

    /// <summary>
    /// Age at which a node signs its record again. All nodes hear of it, so it is seldom.
    /// </summary>
    internal static readonly TimeSpan RenewInterval = TimeSpan.FromDays(1);

    /// <summary>Name of the node's region, also signed; empty for none.</summary>
    public string Region { get; init; } = "";

    public static PeerRecord Sign(LocalNode self, ISigner signer, long time)
    {
        var bytes = PeerRecordFormat.Encode(self, time);
        return new(
            self.Did, self.Network, self.ListenAddress, time, bytes,
            signer.Sign(StatementOf(bytes)))
        {
            Region = self.Region,
        };
    }

    public bool IsSigned(ISigner signer) =>
        signer.Verify(Did, StatementOf(Bytes.Span), Signature.Span);

    public bool Equals(PeerRecord? other) => other is not null
        && Bytes.Span.SequenceEqual(other.Bytes.Span)
        && Signature.Span.SequenceEqual(other.Signature.Span);

    public override int GetHashCode() => HashCode.Combine(Did, Time);

    /// <summary>Encodes the record as a line of text, for a file.</summary>
    internal string ToLine() => Convert.ToBase64String(PeerRecordFormat.Encode(this).ToByteArray());

    /// <summary>Decodes a line of a file; null when it is damaged.</summary>
    internal static PeerRecord? OfLine(string line)
    {
        try
        {
            return PeerRecordFormat.Decode(Convert.FromBase64String(line));
        }
        catch (Exception e) when (e is FormatException or OverflowException)
        {
            return null;
        }
    }

    /// <summary>Whether a text is HOST:PORT, of characters that hosts have.</summary>
    internal static bool IsAddress(string text) => HostOf(text).Length > 0
        && !HostOf(text).AsSpan().ContainsAny('[', ']')
        && ushort.TryParse(
            text.AsSpan(text.LastIndexOf(':') + 1), NumberStyles.None,
            CultureInfo.InvariantCulture, out var port)
        && port > 0
        && text.All(c => char.IsLetterOrDigit(c) || ".-_:[]%".Contains(c));

    /// <summary>
    /// Whether other nodes can dial an address: not if it stands for all of a machine's own, and on
    /// loopback only from the same machine, where this node listens on loopback, too, or nowhere.
    /// </summary>
    internal static bool IsReachable(string address, string ownAddress) =>
        HostOf(address) is not ("" or "0.0.0.0" or "::")
        && (!IsLoopback(address) || ownAddress.Length == 0 || IsLoopback(ownAddress));

    private static bool IsLoopback(string address) => HostOf(address) is var host
        && (host is "localhost" or "::1" || host.StartsWith("127.", StringComparison.Ordinal));

    /// <summary>The host, without the brackets of an IPv6 address.</summary>
    private static string HostOf(string address)
    {
        var host = address[..Math.Max(0, address.LastIndexOf(':'))];
        return host is ['[', .. var ip, ']'] ? ip : host;
    }

    private static EntryId StatementOf(ReadOnlySpan<byte> bytes) =>
        new(Hash.Of("gossip/peer/1", bytes));
}
