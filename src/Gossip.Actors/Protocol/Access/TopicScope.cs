using System.ComponentModel;

namespace Gossip.Actors.Protocol;

/// <summary>Between which nodes a topic is shared.</summary>
[TypeConverter(typeof(SettingConverter.OfScope))]
public enum TopicScope
{
    /// <summary>Between all nodes that carry it.</summary>
    Global,

    /// <summary>Between nodes of the same region: <see cref="GossipOptions.Region"/>.</summary>
    Region,

    /// <summary>Between members: <see cref="GossipOptions.Members"/>.</summary>
    Cluster,
}
