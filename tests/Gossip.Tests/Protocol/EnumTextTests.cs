using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Protocol;

namespace Gossip.Tests.Protocol;

/// <summary>Checks that renaming a member of an enum does not change a released text.</summary>
public sealed class EnumTextTests
{
    [Fact]
    public void Rights_keep_their_texts() => AssertTexts<MemberRight>(
        "reader", "writer", "checkpointer", "delegate", "successor", "owner-by-succession");

    [Fact]
    public void The_states_of_peers_keep_their_texts() =>
        AssertTexts<PeerPresence>("dialing", "connected", "waiting", "known", "away");

    [Fact]
    public void The_states_of_workers_keep_their_texts() =>
        AssertTexts<WorkerRole>("none", "joining", "working", "leaving");

    [Fact]
    public void An_unknown_text_has_no_value() => Assert.Null(EnumText<MemberRight>.Parse("owner"));

    private static void AssertTexts<T>(params string[] texts)
        where T : struct, Enum
    {
        Assert.Equal(texts, Enum.GetValues<T>().Select(EnumText<T>.Of));
        Assert.Equal(Enum.GetValues<T>().Cast<T?>(), texts.Select(EnumText<T>.Parse));
    }
}
