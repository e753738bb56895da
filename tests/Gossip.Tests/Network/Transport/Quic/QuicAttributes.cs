using Gossip.Actors.Api.Options;

namespace Gossip.Tests.Transport.Quic;

/// <summary>A test that is skipped where QUIC is not available.</summary>
internal sealed class QuicFactAttribute : FactAttribute
{
    public QuicFactAttribute() => Skip = QuicSupport.IsAvailable ? null : QuicSupport.Missing;
}

/// <inheritdoc cref="QuicFactAttribute"/>
internal sealed class QuicTheoryAttribute : TheoryAttribute
{
    public QuicTheoryAttribute() => Skip = new QuicFactAttribute().Skip;
}
