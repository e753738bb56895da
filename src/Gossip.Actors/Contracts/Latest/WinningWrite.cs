using System.ComponentModel;

namespace Gossip.Actors;

/// <summary>The write of a key that wins over all others, even if it has left no value.</summary>
/// <param name="Slot">The <see cref="Message{T}.Slot"/> of its message.</param>
/// <param name="Version">The version that another write must exceed.</param>
/// <param name="IsDeletion">Whether it has deleted the key. An expired value has not.</param>
/// <param name="Headers">Its headers, as in <see cref="LatestValue{T}.Headers"/>.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record WinningWrite(
    string Slot, long Version, bool IsDeletion, IReadOnlyDictionary<string, string> Headers);
