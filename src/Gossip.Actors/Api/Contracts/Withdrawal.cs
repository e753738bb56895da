namespace Gossip.Actors;

/// <summary>Withdrawn messages that a node holds, and that nobody has dealt with yet.</summary>
/// <param name="Topic">The full name of their topic.</param>
/// <param name="Author">The DID of the node that published them.</param>
/// <param name="Cause">Why they were withdrawn.</param>
/// <param name="Messages">Their number.</param>
public sealed record Withdrawal(string Topic, string Author, WithdrawalCause Cause, long Messages);
