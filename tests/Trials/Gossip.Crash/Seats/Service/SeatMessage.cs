namespace Gossip.Crash;

/// <summary>A message, a request, a reply or a latest value of the trial.</summary>
internal sealed record SeatMessage(long Number);
