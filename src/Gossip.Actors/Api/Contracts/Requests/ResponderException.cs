namespace Gossip.Actors;

/// <summary>
/// A responder's answer that a request has failed. A responder throws it to give the caller its own
/// code and message. Any other exception reaches the caller with the code responder-failed.
/// </summary>
public sealed class ResponderException : GossipException
{
    internal const int CodeLengthMax = 64;

    /// <summary>Creates an error for the caller of a request.</summary>
    /// <param name="code">
    /// 1 to 64 ASCII letters, digits, dots, hyphens and underscores, such as <c>sku-unknown</c>.
    /// The node warns of a code by which it reports failed requests itself, such as no-responder.
    /// </param>
    /// <param name="message">A text for people. The caller gets its first 1,000 characters.</param>
    /// <exception cref="ArgumentException">The code is not valid.</exception>
    public ResponderException(string code, string message)
        : base(code, message)
    {
        if (!IsCode(code))
        {
            throw new ArgumentException(
                $"The code of an error has 1 to {CodeLengthMax} ASCII letters, digits, dots, "
                + "hyphens and underscores.",
                nameof(code));
        }
    }

    internal static bool IsCode(string? code) =>
        code is { Length: <= CodeLengthMax } && MessageTypes.IsName(code);
}
