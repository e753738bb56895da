using System.Collections.Immutable;
using Gossip.Actors.Protocol;

namespace Gossip.Simulation;

/// <summary>A copy of everything that a node had stored at one moment.</summary>
internal sealed record DiskImage(
    ISigner Key, ImmutableArray<TopicRef> Topics, ImmutableArray<TopicCommit> Commits);
