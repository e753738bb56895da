namespace Gossip.AspNetCore.Contracts;

/// <summary>Fixed values that the API and its clients share.</summary>
internal static class ApiNames
{
    /// <summary>Content type of a publish request that has one payload on each line.</summary>
    public const string BatchType = "application/x-ndjson";

    /// <summary>Response header with a warning, which commands print.</summary>
    public const string WarningHeader = "Gossip-Warning";

    /// <summary>
    /// The field <c>runtime</c>, without which a client that was generated from the OpenAPI
    /// document of 0.6.0 refuses the status and the version.
    /// </summary>
    public const string Runtime = "akka";

    public static string Version { get; } =
        typeof(ApiNames).Assembly.GetName().Version!.ToString(3);
}
