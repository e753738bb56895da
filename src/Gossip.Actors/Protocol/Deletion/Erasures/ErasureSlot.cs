using System.ComponentModel;

namespace Gossip.Actors.Protocol;

/// <summary>What a store holds in one slot, as far as erasures depend on it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ErasureSlot(Dot Dot)
{
    /// <summary>The erasure in the slot's tombstone; null if it has none.</summary>
    public Erasure? Recorded { get; init; }

    /// <summary>The id of the entry in the slot; null if none is held.</summary>
    public EntryId? Held { get; init; }

    /// <summary>The header of that entry; null if none is held, or if it is damaged.</summary>
    public SignedHeader? Header { get; init; }

    /// <summary>Whether that entry still has payloads that can be erased.</summary>
    public bool HasPayloads { get; init; }

    internal static ErasureSlot Of(Dot dot, Entry? held) => new(dot)
    {
        Held = held?.Id,
        Header = held?.SignedHeader,
        HasPayloads = held?.PayloadCount > 0,
    };
}
