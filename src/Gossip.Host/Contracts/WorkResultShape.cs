namespace Gossip.Host.Contracts;

/// <summary>
/// One run of the program of <c>gossip work</c>. The outcome is acknowledged, unacknowledged,
/// rejected or released.
/// </summary>
internal sealed record WorkResultShape(string Id, int Attempt, int ExitCode, string Outcome);
