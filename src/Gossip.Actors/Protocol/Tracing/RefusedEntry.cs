namespace Gossip.Actors.Protocol.Tracing;

/// <summary>Entry that a refusal is about, and the link on which it came.</summary>
internal readonly record struct RefusedEntry(TopicId Topic, EntryId Id, Dot Dot, Link Link);

/// <summary>Entries of one log that came from a peer in a row.</summary>
internal readonly record struct ArrivedEntries(
    LogId Log, SeqRange Slots, Did From, EntryArrival Arrival);
