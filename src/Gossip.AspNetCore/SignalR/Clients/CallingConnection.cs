namespace Gossip.AspNetCore.SignalR.Clients;

/// <summary>
/// Tells which connection's hub method is running. That connection gets the method's broadcasts at
/// once, so that neither the result nor a close overtakes them.
/// </summary>
internal static class CallingConnection
{
    private static readonly AsyncLocal<string?> Current = new();

    /// <summary>It is null outside of hub methods.</summary>
    public static string? Id
    {
        get => Current.Value;
        set => Current.Value = value;
    }
}
