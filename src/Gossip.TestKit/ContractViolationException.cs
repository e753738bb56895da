namespace Gossip.TestKit;

/// <summary>A store or a transport did not do what its contract requires.</summary>
/// <param name="message">What was expected, and what happened instead.</param>
/// <param name="inner">The unexpected exception, if there was one.</param>
public sealed class ContractViolationException(string message, Exception? inner = null)
    : Exception(message, inner);
