using Gossip.Actors;
using Gossip.Actors.Features.TopicActors;
using Gossip.Actors.Protocol;

namespace Gossip.Tests.Releases;

/// <summary>
/// Hyperion stores the names of the types in a topic actor's state, also of internal ones.
/// </summary>
public sealed class ReleaseTypeNameTests
{
    /// <summary>A list with one URI, as release 0.6.0 saved it.</summary>
    private const string SavedUri =
        "+2IAAABTeXN0ZW0uQ29sbGVjdGlvbnMuR2VuZXJpYy5MaXN0YDFbW1N5c3RlbS5VcmksIFN5c3RlbS5Qcml2"
        + "YXRlLlVyaV1dLCBTeXN0ZW0uUHJpdmF0ZS5Db3JlTGliLCVjb3JlJQMGAAAAX2l0ZW1zBQAAAF9zaXplCAAA"
        + "AF92ZXJzaW9uAQAAAPs3AAAAR29zc2lwLkFjdG9ycy5SdW50aW1lLkFjdG9yU3RhdGUrVXJpVGV4dCwgR29z"
        + "c2lwLkFjdG9ycwEVAAAAPFRleHQ+a19fQmFja2luZ0ZpZWxkBwx1cm46b3JkZXI6Nw==";

    /// <summary>The internal types that those snapshots can name.</summary>
    public static IReadOnlyList<Type> Stored { get; } =
    [
        typeof(Actors.Runtime.ActorState), typeof(MessageOrigin), typeof(ReadMark),
        typeof(ProblemArea), typeof(KeyedWrite), typeof(ScheduleReceipt),
    ];

    [Fact]
    public void A_state_with_a_URI_is_restored_and_saved_as_the_last_release_did()
    {
        object? restored = null;
        var saved = Convert.FromBase64String(SavedUri);
        var state = new ActorState(
            null!, typeof(Uri).Assembly, new(typeof(List<Uri>)), () => restored!,
            value => restored = value);

        Assert.Null(state.Restore(saved, state.Shape.Parts));

        Assert.Equal([new("urn:order:7")], Assert.IsType<List<Uri>>(restored));
        Assert.Equal(saved, state.Save());
    }

    [Fact]
    public void The_parts_of_messages_values_and_receipts_keep_their_names() => Assert.Equal(
        "Runtime.ActorState MessageOrigin ReadMark ProblemArea Protocol.KeyedWrite "
        + "Protocol.ScheduleReceipt",
        string.Join(' ', Stored.Select(type => type.FullName!["Gossip.Actors.".Length..])));
}
