using Gossip.Actors;
using Gossip.Actors.Api.Contracts.Serialization;
using Gossip.Actors.Features.Delayed;
using Gossip.Actors.Features.Finding;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;
using static Gossip.AspNetCore.Api.JsonAnswer;

namespace Gossip.AspNetCore.Api;

/// <summary>Routes that find messages by a key, an id or a text, in the caller's topics.</summary>
internal sealed class FindRoutes(GossipNode node)
{
    /// <summary>The warning of the viewer of a database.</summary>
    public const string NoOutboxes =
        "Delayed messages that wait in an application's outbox are not listed.";

    private const int LimitDefault = 100;
    private const int LimitMax = 1000;

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/find", Json(FindAsync))
            .ReadsQuery("q", "topic", "limit")
            .Needs(Scope.Read);
        routes.MapGet("/search", Json(SearchAsync))
            .ReadsQuery("text", "topic", "cursor")
            .Needs(Scope.Read);
    }

    private static string Required(HttpContext context, string name) =>
        RequestParameters.Parameter(context, name) is [_, ..] text
            ? text
            : throw ApiException.Invalid(
                "query-invalid", $"The parameter {name} is required, and cannot be empty.");

    private static FoundMessageShape Shape(FoundMessage message)
    {
        var (header, payload) = (message.Header, message.Payload);
        return new(
            message.Topic.Name.Value, $"{message.Id}", message.Position, header.Time,
            $"{header.Log.Author}", message.Bytes, payload.Data.Length < message.Bytes,
            [.. message.Groups.Select(Shape)], ContentTypes.TypeNameIn(payload.Headers),
            message.PartitionKey, payload.HeaderOf(Payload.MessageIdHeader),
            payload.HeaderOf(Payload.SubjectHeader),
            PayloadText.Beginning(payload.Data.Span, FoundMessage.DataBytesMax), message.Note);
    }

    private static GroupOutcomeShape Shape(GroupOutcome outcome) => new(
        outcome.Group, ApiJson.NameOf(outcome.State), outcome.Behind, outcome.Attempts,
        outcome.LastError, outcome.NextAttempt?.ToUnixTimeMilliseconds(), outcome.Note,
        outcome.IsPaused, outcome.IsGivenUp);

    private static TimerShape Shape(WaitingMessage timer) => new(
        timer.Topic.Value, timer.Name, timer.DueAt, timer.IsInOutbox, timer.TypeName,
        timer.PartitionKey);

    private async Task<StoryShape> FindAsync(HttpContext context)
    {
        var query = Required(context, "q");
        var story = await node.Finder.FindAsync(
            query, SelectTopics(context), RequestParameters.Limit(context, LimitDefault, LimitMax),
            context.RequestAborted);
        return new(
            query, ApiJson.NameOf(story.Match), [.. story.Messages.Select(Shape)], story.Omitted,
            [.. story.Timers.Select(Shape)], story.OmittedTimers, story.Key,
            node.Viewer is null ? story.Warning : $"{story.Warning} {NoOutboxes}".TrimStart());
    }

    private async Task<SearchShape> SearchAsync(HttpContext context)
    {
        var page = await node.Finder.SearchAsync(
            Required(context, "text"), SelectTopics(context),
            RequestParameters.Parameter(context, "cursor"), context.RequestAborted);
        return new([.. page.Messages.Select(Shape)], page.Scanned, page.Total, page.Next);
    }

    /// <summary>Dead letters and schedules appear as states and timers of their own topics.
    /// </summary>
    private Func<TopicName, bool> SelectTopics(HttpContext context)
    {
        if (RequestParameters.Parameter(context, "topic") is not { } text)
        {
            return topic => !topic.IsInternal && TopicLimit.Allows(context, topic.Value);
        }

        // The token is judged first, because the other errors tell which topics exist.
        text = PastedText.TrimTopic(text);
        var name = FleetTopics.LabelOf(text)?.Value is { } label
                && node.HubTopics.FindAll(label) is [var ofHub] ? ofHub.Value
            : TopicName.Refusal(text) is null ? node.ResolveLabel(new(text))?.Value ?? text
            : text;
        if (!TopicLimit.Allows(context, name))
        {
            throw new ApiException(
                StatusCodes.Status403Forbidden, "scope-missing",
                "The token is limited to some topics, and the request is for another one.");
        }

        var only = TopicName.Refusal(name) is { } reason
            ? throw ApiException.Invalid("topic-invalid", reason)
            : new TopicName(name);
        ClusterOnlyTopics.ThrowIfClusterOnly(only);
        return node.GetTopic(only).Name.Equals;
    }
}
