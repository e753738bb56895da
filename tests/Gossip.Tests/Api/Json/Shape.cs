namespace Gossip.Tests.Library.Json;

/// <summary>What is promised beyond "refused or equal". A type has the least of its parts.
/// </summary>
internal enum Promise { None, ArrivesWithConverters, Arrives }

/// <summary>A generated type, with a function that creates its values.</summary>
internal sealed record Shape(Type Type, Func<Random, object?> Create, Promise Promise)
{
    public override string ToString() => Type.ToString();
}
