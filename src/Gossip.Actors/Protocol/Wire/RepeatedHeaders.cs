using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>
/// The headers of the last payload that one reader decoded. Typed messages mostly repeat them, and
/// comparing their bytes is several times cheaper than decoding them again.
/// </summary>
internal sealed class RepeatedHeaders
{
    /// <summary>All fields of the payload after its data.</summary>
    public ReadOnlyMemory<byte> Bytes { get; set; }

    /// <summary>The number of fields in the payload, which count towards a limit.</summary>
    public int Fields { get; set; } = 1;

    public ImmutableArray<KeyValuePair<string, string>> Headers { get; set; } = [];
}
