namespace Gossip.Mqtt.Topics;

/// <summary>What a line of an ACL file says about either publishing or receiving.</summary>
internal readonly record struct AclRule(string Filter, bool IsAllowed);
