namespace Gossip.Actors.Protocol;

/// <summary>
/// Signs as this node, and verifies signatures of all authors. ECDSA P-256 over
/// SHA-256("gossip/signature/1" || id), 64 bytes (IEEE P1363). Simulated nodes sign with a
/// deterministic stand-in, so that a seed fixes every byte.
/// </summary>
public interface ISigner
{
    Did Self { get; }

    byte[] Sign(EntryId id);

    bool Verify(Did author, EntryId id, ReadOnlySpan<byte> signature);

    /// <summary>
    /// Runs verifications that do not depend on each other, and returns when all have ended. A
    /// signer that is safe for threads may use several.
    /// </summary>
    void VerifyEach<T>(T[] items, Action<T> verify) => Array.ForEach(items, verify);

    /// <summary>
    /// Returns a secret that is always the same for this identity and does not reveal its private
    /// key. It hides the publish keys in the headers of entries. The default implementation returns
    /// zero, with which a reader of a topic can test a guessed key.
    /// </summary>
    Hash DeriveSecret() => default;
}
