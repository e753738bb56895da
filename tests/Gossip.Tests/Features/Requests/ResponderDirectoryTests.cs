using Gossip.Actors.Features.Requests;
using Gossip.Actors.Protocol;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Requests;

/// <summary>How a caller chooses among the responders that it knows.</summary>
[Row("G39")]
public sealed class ResponderDirectoryTests
{
    private static readonly RequestKind Kind = new("query", null);
    private static readonly TimeSpan Start = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Later = Start + (2 * ResponderDirectory.OfferLifetime);

    private readonly ResponderId _first = new(Did.Parse(FleetNodes.NewDid()), 1);
    private readonly ResponderId _second = new(Did.Parse(FleetNodes.NewDid()), 2);
    private readonly HashSet<Did> _lost = [];
    private readonly HashSet<ResponderId> _onStandby = [];
    private readonly ResponderDirectory _directory;

    public ResponderDirectoryTests()
    {
        _directory = new(node => !_lost.Contains(node), _onStandby.Contains);
        _directory.Choose(Kind, Start, Start);
        _directory.AddOffer(Kind, _first, Start, default);
        _directory.AddOffer(Kind, _second, Start, default);
    }

    [Fact]
    public void A_responder_that_is_slow_gets_fewer_requests()
    {
        var slow = _directory.Choose(Kind, Start, Start).Responder!;

        Assert.DoesNotContain(slow.Id, ChooseInTurn(Start));
    }

    [Fact]
    public void A_responder_whose_connection_has_closed_gets_no_request()
    {
        _lost.Add(_first.Node);

        Assert.Equal([_second], ChooseInTurn(Start).Distinct());
    }

    [Fact]
    public void A_responder_that_has_stopped_answering_probes_gets_no_request()
    {
        _directory.AddOffer(Kind, _second, Later, default);

        Assert.Equal([_second], ChooseInTurn(Later).Distinct());
    }

    [Fact]
    public void A_silent_responder_is_awaited_for_one_search_only()
    {
        var choice = _directory.Choose(Kind, Later, Later);
        Assert.True(choice is { Responder: null, NeedsProbe: true, ExpectsOffer: true });

        _directory.RemoveSilent(Kind, Later, Later + ResponderDirectory.OfferLifetime);

        Assert.False(_directory.Choose(Kind, Later, Later).ExpectsOffer);
    }

    [Fact]
    public void Short_searches_give_up_on_a_silent_responder_only_together()
    {
        var muchLater = Later + ResponderDirectory.OfferLifetime;

        Assert.True(_directory.RemoveSilent(Kind, Later, Later));
        Assert.False(_directory.RemoveSilent(Kind, muchLater, muchLater));
    }

    [Fact]
    public void Only_the_first_of_a_series_of_calls_waits_before_it_takes_a_responder_on_standby()
    {
        var patience = TimeSpan.FromSeconds(2);
        var next = Start + patience;
        _onStandby.Add(_first);
        Assert.Equal([_second], ChooseInTurn(Start).Distinct());
        _directory.Remove(_second);

        Assert.Null(_directory.ChooseLastResort(Kind, Start, Start, patience));
        Assert.NotNull(_directory.ChooseLastResort(Kind, next, next, patience));

        _directory.AddOffer(Kind, _first, Later, default);
        Assert.Null(_directory.Choose(Kind, Later, Later).Responder);
        Assert.Null(_directory.ChooseLastResort(Kind, Later, Later, patience));
    }

    [Fact]
    public void Subjects_that_are_out_of_use_are_forgotten()
    {
        for (var i = 0; i < 2000; i++)
        {
            _directory.Choose(new("query", $"order.{i}"), Later, Later);
        }

        Assert.False(_directory.Choose(Kind, Later, Later).ExpectsOffer);
    }

    [Fact]
    public void A_call_waits_for_further_offers_while_a_search_has_found_only_full_responders()
    {
        Assert.False(Choose(Later).AwaitsOffers);
        _directory.AddOffer(Kind, _first, Later, default, capacity: 1);
        Assert.Equal(_first, Choose(Later).Responder?.Id);
        Assert.True(Choose(Later).AwaitsOffers);

        _directory.AddOffer(Kind, _second, Later, default, capacity: 1);
        Assert.Equal(_second, Choose(Later).Responder?.Id);
        Assert.NotNull(_directory.Choose(Kind, Later, Later, mayWait: false).Responder);
        Assert.NotNull(Choose(Later + ResponderDirectory.OffersWait).Responder);
        Assert.True(Choose(Later).AwaitsOffers);

        Assert.True(_directory.EndSearch(Kind));
        Assert.NotNull(Choose(Later).Responder);

        ResponderDirectory.Choice Choose(TimeSpan now) =>
            _directory.Choose(Kind, now, now, mayWait: true);
    }

    [Fact]
    public void A_full_responder_gets_no_request_while_another_has_room()
    {
        _directory.AddOffer(Kind, _first, Start, default, capacity: 1);

        var chosen = Enumerable.Range(0, 5).Select(_ => _directory.Choose(Kind, Start, Start));

        Assert.Single(chosen, choice => choice.Responder!.Id == _first);
    }

    private List<ResponderId> ChooseInTurn(TimeSpan now) =>
    [
        .. Enumerable.Range(1, 4).Select(tick =>
        {
            var chosen = _directory.Choose(Kind, now, now + new TimeSpan(tick)).Responder!;
            _directory.Release(chosen);
            return chosen.Id;
        }),
    ];
}
