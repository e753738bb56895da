namespace Gossip.Actors.Entities;

/// <summary>
/// Name under which an event is stored and sent. The class can be renamed, its name never; a
/// changed meaning takes a new name, like <c>added/2</c>.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct, Inherited = false)]
public sealed class EventNameAttribute(string name) : Attribute
{
    public string Name => name;
}
