namespace Gossip.Actors;

/// <summary>The write of a key to which another one loses.</summary>
/// <param name="Slot">The <see cref="Message{T}.Slot"/> of its message.</param>
/// <param name="Headers">Its headers, as in <see cref="LatestValue{T}.Headers"/>.</param>
public sealed record SupersedingWrite(string Slot, IReadOnlyDictionary<string, string> Headers);
