namespace Gossip.AspNetCore.Contracts;

/// <summary>Fixed values that the API and its clients share.</summary>
internal static class ApiNames
{
    /// <summary>Content type of a publish request that has one payload on each line.</summary>
    public const string BatchType = "application/x-ndjson";

    /// <summary>Response header with a warning, which commands print.</summary>
    public const string WarningHeader = "Gossip-Warning";

    /// <summary>The runtime that a status reports. Every node runs on Akka.NET.</summary>
    public const string Runtime = "akka";

    public static string Version { get; } =
        typeof(ApiNames).Assembly.GetName().Version!.ToString(3);
}
