namespace Gossip.Host.Output;

/// <summary>Words the outcome of an anti-entropy round for people; JSON keeps its values.</summary>
internal static class OutcomeText
{
    public static string? Of(string? outcome) => outcome switch
    {
        "mended" => "repaired",
        "mended in part" => "partly repaired",
        _ => outcome,
    };
}
