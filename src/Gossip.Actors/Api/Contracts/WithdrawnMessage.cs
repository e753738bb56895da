namespace Gossip.Actors;

/// <summary>A message that was acknowledged, and that readers no longer get.</summary>
/// <param name="Id">The id that it had for readers.</param>
/// <param name="Author">The DID of the node that published it.</param>
/// <param name="Time">When it was published, by its author's clock.</param>
/// <param name="Cause">Why it was withdrawn.</param>
/// <param name="Data">Its content.</param>
/// <param name="Headers">Its headers, which include its keys and its message id.</param>
public sealed record WithdrawnMessage(
    string Id, string Author, DateTimeOffset Time, WithdrawalCause Cause, ReadOnlyMemory<byte> Data,
    IReadOnlyList<KeyValuePair<string, string>> Headers);
