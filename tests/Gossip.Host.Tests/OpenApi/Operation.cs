namespace Gossip.Host.Tests.OpenApi;

/// <summary>What the OpenAPI document says about a route, beyond what the route declares.</summary>
/// <param name="Route">The method and the path.</param>
/// <param name="Id">The name of the method in generated clients. Never change it.</param>
/// <param name="Summary">What the route does.</param>
internal sealed record Operation(string Route, string Id, string Summary)
{
    /// <summary>The type of the JSON body.</summary>
    public Type? Body { get; init; }

    public bool IsBodyOptional { get; init; }

    /// <summary>The content types of a body that is not JSON.</summary>
    public string[] Accepts { get; init; } = [];

    /// <summary>The type of the response, if the handler is not made by JsonAnswer.Json.</summary>
    public Type? Answer { get; init; }

    /// <summary>The content type of a response that has no schema.</summary>
    public string? Produces { get; init; }

    /// <summary>The server-sent events of the response, and the types of any data.</summary>
    public (string Name, Type? Data)[] Events { get; init; } = [];

    /// <summary>A failure whose body differs from that of other errors.</summary>
    public (int Status, Type Body, string Meaning)? Failure { get; init; }

    public string? Details { get; init; }

    public string Tag { get; init; } = "";
}
