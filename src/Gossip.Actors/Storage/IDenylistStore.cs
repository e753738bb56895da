using System.Collections.Immutable;
using System.ComponentModel;

namespace Gossip.Actors.Storage;

/// <summary>
/// Store of this node's denylist: at most one ban and one block of each identity. It is not sent to
/// peers. A write is durable when its task completes; writes are done in the order of the calls.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IDenylistStore
{
    /// <summary>Reads all entries, ordered by identity and kind.</summary>
    Task<ImmutableArray<DenylistEntry>> ExclusionsAsync(CancellationToken stop);

    /// <summary>Stores an entry, and replaces an earlier one of this identity and kind.</summary>
    Task WriteExclusionAsync(DenylistEntry entry, CancellationToken stop);

    /// <summary>Removes an entry; does nothing when there is none.</summary>
    Task RemoveExclusionAsync(Did did, DenylistKind kind, CancellationToken stop);
}
