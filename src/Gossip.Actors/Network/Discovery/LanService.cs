using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using System.Text;

namespace Gossip.Actors.Network.Discovery;

/// <summary>A node that announced itself on the LAN.</summary>
/// <param name="Name">Differs for every process.</param>
/// <param name="Network">The only network whose nodes it speaks to.</param>
/// <param name="Address">HOST:PORT where it can be dialled.</param>
/// <param name="Lifetime">How long this counts; zero: the node has stopped.</param>
internal sealed record AnnouncedNode(
    string Name, string Network, string Address, TimeSpan Lifetime)
{
    /// <summary>The key that it claims; null for a node of 0.6.0.</summary>
    public Did? Key { get; init; }

    /// <inheritdoc cref="ILanScreen.TagOf"/>
    public string Tag { get; init; } = "";
}

/// <summary>
/// Describes nodes as instances of a DNS service, which other tools can read too
/// (<c>avahi-browse -r _gossip._tcp</c>). Source: RFC 6763.
/// </summary>
internal static class LanService
{
    public const string Name = "_gossip._tcp.local";

    /// <summary>How long a node's records are valid, and the most that is believed.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(3);

    /// <summary>Asks all nodes on a link for their records.</summary>
    public static readonly DnsPacket Query = new(false, [new(Name, DnsType.Pointer)], []);

    /// <summary>Lists this service among all services of a link (section 9).</summary>
    public static readonly DnsRecord Listing = Pointer("_services._dns-sd._udp.local", Name);

    /// <summary>Name of a node's process.</summary>
    public static string NameOf(LocalNode node) =>
        string.Create(CultureInfo.InvariantCulture, $"{node.Did.Tail}-{node.Instance:x16}");

    /// <summary>The records of a node. Each one names the following ones.</summary>
    /// <param name="node">This node, which listens.</param>
    /// <param name="own">Its address on the link.</param>
    /// <param name="tag">See <see cref="ILanScreen.TagOf"/>.</param>
    public static ImmutableArray<DnsRecord> RecordsOf(LocalNode node, IPAddress own, string tag)
    {
        var (name, host) = ($"{NameOf(node)}.{Name}", $"{NameOf(node)}.local");
        var port = ushort.Parse(
            node.ListenAddress.AsSpan(node.ListenAddress.LastIndexOf(':') + 1),
            CultureInfo.InvariantCulture);

        // The two zeros are the priority and the weight.
        var server = new DnsWriter().Number(0).Number(0).Number(port).Name(host);
        var texts = new DnsWriter()
            .Text($"network={node.Network}").Text($"address={node.ListenAddress}")
            .Text($"did={node.Did}").Text($"tag={tag}");
        return
        [
            Pointer(Name, name),
            new(name, DnsType.Server, Lifetime, server.ToArray()),
            new(name, DnsType.Text, Lifetime, texts.ToArray()),
            new(host, DnsType.Address, Lifetime, own.GetAddressBytes()),
        ];
    }

    /// <summary>The nodes that a response announces. A query announces none.</summary>
    public static IEnumerable<AnnouncedNode> NodesIn(DnsPacket packet) =>
        from record in packet.Records
        let dot = record.Name.IndexOf('.', StringComparison.Ordinal)
        where packet.IsResponse && record.Type == DnsType.Text && dot > 0
            && record.Name[(dot + 1)..].Equals(Name, StringComparison.OrdinalIgnoreCase)
        let texts = TextsIn(record.Data)
        where texts.ContainsKey("network")
            && texts.TryGetValue("address", out var address) && PeerRecord.IsAddress(address)
        select new AnnouncedNode(
            record.Name[..dot], texts["network"], texts["address"], record.Lifetime)
        {
            Key = Did.TrySpell(texts.GetValueOrDefault("did", ""), out var key, out _) ? key : null,
            Tag = texts.GetValueOrDefault("tag", ""),
        };

    private static DnsRecord Pointer(string name, string target) =>
        new(name, DnsType.Pointer, Lifetime, new DnsWriter().Name(target).ToArray());

    /// <summary>Reads texts of the form key=value, up to the first that is cut short.</summary>
    private static Dictionary<string, string> TextsIn(ReadOnlySpan<byte> data)
    {
        var texts = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        while (data is [var length, .. var rest] && length <= rest.Length)
        {
            var text = Encoding.UTF8.GetString(rest[..length]);
            if (text.IndexOf('=', StringComparison.Ordinal) is > 0 and var end)
            {
                texts.TryAdd(text[..end], text[(end + 1)..]);
            }

            data = rest[length..];
        }

        return texts;
    }
}
