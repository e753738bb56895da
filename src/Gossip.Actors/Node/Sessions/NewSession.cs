namespace Gossip.Actors.Node.Sessions;

/// <summary>Request to start the actor of a session that was dialled or accepted.</summary>
internal sealed record NewSession(PeerLink Link, IStateMachine StateMachine);
