namespace Gossip.Actors.Protocol.Logs.Entries;

/// <summary>
/// Limits that all nodes must share, because they decide what a valid entry is: constants, never
/// options. All other limits are options.
/// </summary>
internal static class ProtocolLimits
{
    /// <summary>Nodes of different versions refuse each other.</summary>
    public const int ProtocolVersion = 1;

    /// <summary>
    /// How much of the protocol a node implements. A change that peers must know of raises it, and
    /// is used only with peers that have the new level. Release 0.6.0 has level 1.
    /// </summary>
    internal const uint Level = 2;

    /// <summary>No option lets a node take larger frames.</summary>
    public const int FrameBytesMost = 16 * 1024 * 1024;

    /// <summary>
    /// Room for <see cref="ClockComponentsMax"/>, and for four times the other fields.
    /// </summary>
    public const int HeaderBytesMax = 64 * 1024;

    /// <summary>
    /// An entry must fit one 1 MiB frame, with 16 KiB left for the rest of the message.
    /// </summary>
    public const int EntryBytesMax = 1024 * 1024 - 16 * 1024;

    /// <summary>Limit of one publish; leaves room for the largest header.</summary>
    public const int PayloadListBytesMax = EntryBytesMax - HeaderBytesMax - 1024;

    /// <summary>A batch of small payloads shares one signature; more would gain nothing.</summary>
    public const int PayloadsPerEntryMax = 4096;

    /// <summary>
    /// A payload is 2 fields (itself, its data) and 3 more per header (itself, both parts): two
    /// headers on each payload of a full batch, as content type and trace context are.
    /// </summary>
    public const int PayloadFieldsMax = 8 * PayloadsPerEntryMax;

    /// <summary>
    /// 75 bytes each in a public topic, 119 under a policy: fits <see cref="HeaderBytesMax"/>. The
    /// author defers the rest to its next entries.
    /// </summary>
    public const int ClockComponentsMax = 512;

    /// <summary>
    /// 8 fields per clock component under a policy, and 14 for the header around them.
    /// </summary>
    public const int HeaderFieldsMax = 8 * ClockComponentsMax + 16;

    /// <summary>The end of the year 9999: later times have no date, and would overflow.</summary>
    public const long TimeMax = 253_402_300_799_999;

    /// <summary>A network's name, in bytes of UTF-8.</summary>
    public const int NetworkBytesMax = 64;

    /// <summary>A region's name, in bytes of UTF-8.</summary>
    public const int RegionBytesMax = 64;

    /// <summary>The longest DNS name and a port: "host:65535".</summary>
    public const int AddressBytesMax = 253 + 6;
}
