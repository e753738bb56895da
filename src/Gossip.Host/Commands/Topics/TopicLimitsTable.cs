using Gossip.Actors;
using Gossip.Actors.Api.Options.Keys;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.AspNetCore.Contracts;

namespace Gossip.Host.Commands;

/// <summary>The part of <c>gossip topics</c> that says which limits apply, and why.</summary>
internal static class TopicLimitsTable
{
    /// <summary>Prints nothing for topics with the defaults.</summary>
    public static void Print(TopicShape[] topics, ClientCall call)
    {
        var terminal = call.Terminal;
        (string Name, TopicLimitsShape Limits)[] all =
        [
            .. from topic in topics
               where topic.Name != SystemTopic.Trust.Value
               select (call.Names.Topic(topic.Name), topic.Limits),
        ];
        if (Array.FindAll(all, topic => !AreDefault(topic.Limits)) is [_, ..] limited)
        {
            terminal.Print("");
            terminal.Table(limited,
                ("TOPIC", t => t.Name),
                ("KEEP", t => Explain(KeepOf(t.Limits), t.Limits.KeepReason)),
                ("QUOTA", t => Explain(QuotaOf(t.Limits), t.Limits.BytesMaxReason)));
        }

        foreach (var (name, limits) in all.Where(topic => topic.Limits.ShorterPeers.Length > 0))
        {
            terminal.Print(
                $"These peers keep less of '{name}' than this node, so their copies do not count: "
                + string.Join(", ", limits.ShorterPeers.Select(call.Names.Node)));
        }

        var withoutDisk = all.SelectMany(topic => topic.Limits.PeersWithoutDisk).ToList();
        if (withoutDisk.Count > 0)
        {
            terminal.Print(
                "These peers keep their messages on an ephemeral disk or only in memory, so their "
                + "copies do not count: "
                + string.Join(", ", withoutDisk.Distinct().Select(call.Names.Node)));
        }
    }

    private static bool AreDefault(TopicLimitsShape limits) => limits is
    {
        KeepReason: TopicLimitStatus.DefaultReason or TopicLimitStatus.UnknownReason,
        BytesMaxReason: TopicLimitStatus.DefaultReason or TopicLimitStatus.UnknownReason,
    };

    private static string? KeepOf(TopicLimitsShape limits) => limits.KeepSeconds > 0
        ? Units.Show(TimeSpan.FromMilliseconds(Math.Round(limits.KeepSeconds * 1000)))
        : null;

    private static string? QuotaOf(TopicLimitsShape limits) =>
        limits.BytesMax > 0 ? Units.Show(limits.BytesMax) : null;

    private static string Explain(string? limit, string reason) =>
        reason == TopicLimitStatus.DefaultReason ? "no limit" : $"{limit ?? "no limit"} ({reason})";
}
