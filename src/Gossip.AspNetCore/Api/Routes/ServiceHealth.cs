namespace Gossip.AspNetCore.Api;

/// <summary>What a service beside the node adds to the answer of <c>/readyz</c>.</summary>
/// <param name="NotReady">The reasons why it is not ready.</param>
/// <param name="Degraded">The problems that it has although it is ready.</param>
internal sealed record ServiceHealth(IReadOnlyList<string> NotReady, IReadOnlyList<string> Degraded)
{
    public static readonly ServiceHealth Ready = new([], []);
}
