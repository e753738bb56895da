using System.CommandLine;
using Gossip.Actors;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip fleet</c>: adds, removes and lists the sites of a hub.</summary>
internal static class FleetCommand
{
    private static readonly Option<bool> Force = Flag("--force",
        "Give new nodes the name of a removed site. They can then read its old messages.");

    public static Command Create() => new("fleet",
        CommandHelp.Of(
            "Manages the sites of a hub.",
            "Each site shares the topic site/NAME@hub with the hub, and can read fleet@hub.",
            "gossip fleet list"))
    {
        Add(), Remove(), List(), TakeOver(),
    };

    private static Command Add()
    {
        var name = OptionalArgument("NAME", "The name of the site.");
        var nodes = Nodes("The site's nodes, as gossip key new prints them there.");
        var path = Option<string?>("--file", "FILE",
            "Add all sites of a text or CSV file, in which each line has a name and its DIDs. "
            + "Nodes that were revoked are left out.");
        var command = new Command("add", CommandHelp.Of(
            "Adds a site, or adds nodes to one.",
            "Run it on the first node of the hub. It is safe to repeat, and then completes an "
            + "interrupted run. If any site is invalid, nothing is changed.",
            "gossip fleet add oslo did:key:zDnaerDaTF5BXEavCrfRZEk316dpbLsfPDZ3WJ5hRTPFU2169"))
        {
            name, nodes, path, Force,
        };
        return command.Asks(call => (call.Result.GetValue(name), call.Result.GetValue(path)) switch
        {
            ({ } site, null) =>
                AddAsync([new(site, call.Result.GetValue(nodes) ?? [])], readmits: true, call),
            (null, { Length: > 0 } file) => AddFileAsync(SiteFile.Read(file, call.Terminal), call),
            _ => throw CommandException.Usage("Specify either a name and its DIDs, or --file."),
        });
    }

    private static async Task<int> AddFileAsync(SiteFile file, ClientCall call)
    {
        try
        {
            return await AddAsync(file.Sites, readmits: false, call);
        }
        catch (CommandException e)
            when (e.Code is GossipErrorCodes.SiteInvalid or GossipErrorCodes.ForceRequired)
        {
            throw new CommandException(e.ExitCode, e.Code, file.Locate(e.Message), e);
        }
        catch (CommandException e) when (e.Code == "body-too-large")
        {
            throw new CommandException(e.ExitCode, e.Code, file.TooLarge, e);
        }
    }

    private static async Task<int> AddAsync(
        IEnumerable<FleetSite> sites, bool readmits, ClientCall call)
    {
        var body = new AddSitesShape(
            [.. sites.Select(site => new NewSiteShape(site.Name, [.. site.Nodes]))]);
        var force = call.Result.GetValue(Force);
        var added = await SendAsync(force ? "?force=true" : "");
        if (readmits && added.Skipped is not null)
        {
            // A hub of release 0.6.0 skips nobody, and would refuse this parameter.
            added = await SendAsync($"?readmit=true{(force ? "&force=true" : "")}");
        }

        Array.ForEach(added.Skipped ?? [], did => call.Terminal.Warn(
            $"The node {did} was left out, because it was revoked. Delete it from the file, or "
            + "admit it again with: gossip fleet add NAME DID"));
        call.Terminal.Print(call.Terminal.IsJson
            ? ApiJson.Text(added)
            : $"{Plural.Of(added.Changed, "site")} added or changed, {added.Unchanged} unchanged");
        return ExitCode.Done;

        Task<SitesAddedShape> SendAsync(string query) => call.Node.SendAsync<SitesAddedShape>(
            new(HttpMethod.Post, $"/fleet/sites{query}") { Content = ApiJson.Content(body) },
            call.Stop);
    }

    private static Command Remove()
    {
        var name = Argument("NAME", "The name of the site.").Check(FleetSite.RefusalOf);
        var nodes = Nodes("Revoke only these nodes, for example one that was replaced.");
        return new Command("remove", CommandHelp.Of(
            "Revokes a site's nodes, and keeps its messages.",
            "Messages that these nodes have not yet sent to the hub are withdrawn, so it warns if "
            + "one of them is offline.",
            "gossip fleet remove oslo"))
        {
            name, nodes,
        }.Asks<SiteRemovedShape>(
            result => new(
                HttpMethod.Post,
                $"/fleet/sites/{NodeClient.EncodeSegment(result.GetValue(name)!)}/remove")
            {
                Content = ApiJson.Content(
                    new RemoveSiteShape(result.GetValue(nodes) is [_, ..] some ? some : null)),
            },
            (site, call) =>
            {
                if (site.Warning is { } warning)
                {
                    call.Terminal.Warn(warning);
                }

                call.Terminal.Print(
                    $"revoked {Plural.Of(site.Revoked, "node")} of site '{site.Name}'");
            });
    }

    private static Command List() => new Command("list", CommandHelp.Of(
        "Lists the sites, as this node of the hub sees them.",
        "LAG counts the entries that a connected site has not received. BACKLOG counts the "
        + "messages of its topic that wait for the hub's slowest consumer. A site is connected "
        + "twice if two running processes use the key of one of its nodes.",
        "gossip fleet list"))
        .WithWide().Asks<SitesShape>(_ => new(HttpMethod.Get, "/fleet/sites"), Print);

    private static void Print(SitesShape fleet, ClientCall call)
    {
        if (fleet.Sites.Length == 0 && !call.Terminal.IsWide)
        {
            call.Terminal.Note(
                "this node has no sites. On a hub, add one with gossip fleet add. On a site, "
                + "gossip status shows the messages that the hub lacks.");
            return;
        }

        call.Terminal.Table(
            fleet.Sites,
            ("SITE", site => site.Name),
            ("STATE", site => site.SharedKeys is null ? site.State : "connected twice"),
            ("LAST CONNECTED",
                site => site.Nodes.Length > 0 ? Terminal.Time(site.LastConnected) : "-"),
            ("LAST MESSAGE", site => Terminal.Time(site.LastMessage)),
            ("LAG", site => (object?)site.Lag ?? "-"),
            ("BACKLOG", site => (object?)site.Backlog ?? "-"),
            (Heading.Wide("NODES"), site => string.Join(' ', site.Nodes)));
    }

    private static Command TakeOver() => new Command("take-over", CommandHelp.Of(
        "Makes the second hub node the owner of the fleet.",
        "Run it on that node, and only if the first one is lost for good. The first node loses "
        + "its access to the fleet's topics.",
        "gossip fleet take-over"))
        .Asks<FleetTakenOverShape>(
            _ => new(HttpMethod.Post, "/fleet/take-over"),
            fleet => $"took over {Plural.Of(fleet.Topics, "topic")}");

    private static Argument<string[]> Nodes(string description) =>
        new("DID") { Arity = ArgumentArity.ZeroOrMore, Description = description };
}
