namespace Gossip.Actors.Protocol;

/// <summary>The former name of <see cref="ISigner"/>.</summary>
[Obsolete("Use ISigner.")]
public interface IKeys : ISigner;
