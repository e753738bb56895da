using System.Text.Json.Serialization.Metadata;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;
using static Gossip.AspNetCore.Api.JsonAnswer;

namespace Gossip.AspNetCore.Api;

/// <summary>Routes for topics with an owner: create, invite, revoke, appoint and show.</summary>
internal sealed class PolicyRoutes(GossipNode node)
{
    // None of the changes is cancelled with its request: a disconnect must not leave it undecided.
    public void Map(IEndpointRouteBuilder routes)
    {
        var policies = node.Policies;
        routes.MapPost("/topics", Json(CreateAsync)).ReadsBody().Needs(Scope.Admin);
        routes.MapGet("/topics/{name}/policy", Json(ShowAsync)).Needs(Scope.Read);
        routes.MapPost("/topics/{name}/take-over", Json(async context =>
        {
            await policies.TakeOverAsync(RequestParameters.Topic(context), CancellationToken.None);
            return await ShowAsync(context);
        })).Needs(Scope.Admin);
        Change(
            HttpMethods.Post, "invite", ApiJson.Shared.InviteShape,
            "{\"did\":DID,\"writes\":true}", (name, asked) => policies.InviteAsync(
                name, DidOf(asked.Did),
                new()
                {
                    Writes = asked.Writes ?? true,
                    EntriesMax = asked.EntriesMax ?? 0,
                    Address = asked.Address,
                    Checkpoints = asked.Checkpoints ?? false,
                },
                CancellationToken.None));
        Change(
            HttpMethods.Post, "revoke", ApiJson.Shared.RevokeShape, "{\"did\":DID}",
            (name, asked) => policies.RevokeAsync(name, DidOf(asked.Did), CancellationToken.None));
        Change(
            HttpMethods.Post, "confirm", ApiJson.Shared.RevokeShape, "{\"did\":DID}",
            (name, asked) => policies.ConfirmAsync(name, DidOf(asked.Did), CancellationToken.None));
        Change(
            HttpMethods.Post, "appoint", ApiJson.Shared.AppointShape,
            "{\"did\":DID,\"role\":\"delegate\"}", (name, asked) => policies.AppointAsync(
                name, DidOf(asked.Did), RoleOf(asked.Role), CancellationToken.None));
        Change(
            HttpMethods.Put, "terms", ApiJson.Shared.CreateShape, "{\"kind\":\"private\"}",
            SetTermsAsync);

        void Change<T>(
            string method, string route, JsonTypeInfo<T> type, string expected,
            Func<TopicName, T, Task> change)
            where T : class =>
            routes.MapMethods($"/topics/{{name}}/{route}", [method], Json(async context =>
            {
                var name = RequestParameters.Topic(context);
                await change(name, await ReadAsync(context, type, expected));
                return await ShowAsync(context);
            })).ReadsBody().Needs(Scope.Admin);
    }

    private async Task<CreatedShape> CreateAsync(HttpContext context)
    {
        var asked = await ReadAsync(
            context, ApiJson.Shared.CreateShape, "{\"label\":\"plans\"}");
        var topic = await node.Policies.CreateAsync(
            asked.Label ?? throw ApiException.Invalid(
                "body-invalid", "A topic needs a label: {\"label\":\"plans\"}."),
            ChangeTerms(new(), asked),
            CancellationToken.None);
        new TopicWarning(node).Add(context, new(topic.Name.Label));
        return new(topic.Name.Value, topic.ToString());
    }

    private async Task SetTermsAsync(TopicName name, CreateShape asked)
    {
        if (asked.Label is not null)
        {
            throw ApiException.Invalid("body-invalid", "The label of a topic cannot be changed.");
        }

        var topic = await TopicRoutes.TopicAsync(node, name, CancellationToken.None);
        await node.Policies.SetTermsAsync(
            name, ChangeTerms(topic.Policy?.Terms ?? new(), asked), CancellationToken.None);
    }

    private async Task<PolicyShape> ShowAsync(HttpContext context)
    {
        var name = RequestParameters.Topic(context);
        var topic = await TopicRoutes.TopicAsync(node, name, context.RequestAborted);
        return ResponseMapper.PolicyOf(topic)
            ?? throw new ApiException(
                StatusCodes.Status409Conflict, "topic-public",
                $"The topic '{name}' is public, so it has no owner or policy. Any node can read "
                + "and write it.");
    }

    private static PolicyRole RoleOf(string? role) => role switch
    {
        "delegate" => PolicyRole.Delegate,
        "successor" => PolicyRole.Successor,
        _ => throw ApiException.Invalid(
            "role-invalid", $"The role must be delegate or successor, not '{role}'."),
    };

    /// <summary>Keeps the terms that the request leaves out.</summary>
    private static PolicyTerms ChangeTerms(PolicyTerms terms, CreateShape asked) => new()
    {
        Kind = asked.Kind switch
        {
            null => terms.Kind,
            "private" => TopicKind.Private,
            "trust-gated" => TopicKind.TrustGated,
            _ => throw ApiException.Invalid(
                "kind-invalid", $"The kind must be private or trust-gated, not '{asked.Kind}'."),
        },
        MinTrust = asked.MinTrust ?? (asked.Kind == "private" ? 0 : terms.MinTrust),
        Keep = asked.KeepSeconds is not { } seconds ? terms.Keep
            : seconds is >= 0 and <= 1e10 ? TimeSpan.FromSeconds(seconds)
            : throw ApiException.Invalid(
                "policy-terms", $"keepSeconds must be from 0 to 1e10, not {asked.KeepSeconds}."),
        KeepBytes = asked.KeepBytes ?? terms.KeepBytes,
        Scope = asked.Scope switch
        {
            null => terms.Scope,
            "global" => TopicScope.Global,
            "region" => TopicScope.Region,
            "cluster" => TopicScope.Cluster,
            _ => throw ApiException.Invalid(
                "policy-terms",
                $"The topic scope must be global, region or cluster, not '{asked.Scope}'."),
        },
    };

    internal static Did DidOf(string? text) =>
        PastedText.TryParseDid(text ?? "", out var did, out var reason)
            ? did
            : throw ApiException.Invalid("did-invalid", $"The field did is invalid: {reason}");

    internal static async Task<T> ReadAsync<T>(
        HttpContext context, JsonTypeInfo<T> type, string expected)
        where T : class =>
        await RequestBody.ReadJsonAsync(context, type, expected)
        ?? throw ApiException.Invalid("body-invalid", $"Expected {expected}.");
}
