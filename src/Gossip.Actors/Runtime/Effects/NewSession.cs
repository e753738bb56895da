using Gossip.Actors.Protocol;
using Gossip.Actors.Remoting;

namespace Gossip.Actors.Runtime;

/// <summary>Request to start the actor of a session that was dialled or accepted.</summary>
internal sealed record NewSession(PeerLink Link, IStateMachine StateMachine);
