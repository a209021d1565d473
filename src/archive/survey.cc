#include "archive/survey.h"

#include "archive/listing.h"

namespace etcd::archive {

namespace {

bool is_vouched_for(const Chain& chain, const KnownWriters& writers) {
  return end_of(chain).index <= writers.vouches_up_to(chain.id);
}

std::vector<ChainId> unnoted_branches(const Survey& survey, const KnownWriters& writers) {
  std::vector<ChainId> ids = survey.own->side_branches;
  for (const HistoryPtr& history : survey.unproven) {
    ids.push_back(history->id);
    ids.insert(ids.end(), history->side_branches.begin(), history->side_branches.end());
  }
  std::erase_if(ids, [&](ChainId id) {
    const Chain& branch = *find_chain(survey.catalog, id);
    // A branch that has stored a base, and no keys of its own, may be an idle clone.
    const bool is_own = is_vouched_for(branch, writers) || branch.bases.empty();
    return !is_own || survey.own->includes(branch);
  });
  return ids;
}

}  // namespace

Result<Survey> survey_archive(Store& store, ClusterId cluster, const KnownWriters& writers) {
  Survey survey;
  TRY_ASSIGN(survey.catalog, list_for_server(store, cluster));
  TRY_ASSIGN(const auto histories, find_histories(store, survey.catalog));
  for (const HistoryPtr& history : histories) {
    if (!is_vouched_for(*history, writers)) {
      survey.foreign.push_back(history);
    } else if (survey.own) {
      survey.unproven.push_back(history);
    } else {
      survey.own = history;
    }
  }
  if (survey.own) survey.unnoted = unnoted_branches(survey, writers);
  return survey;
}

Status note_side_branches(Store& store, const Survey& survey) {
  for (const ChainId id : survey.unnoted) {
    const LogIndex end = end_of(*find_chain(survey.catalog, id)).index;
    TRY(store.put(inclusion_name(*survey.own, {id, end}), "{}\n"));
  }
  return {};
}

}  // namespace etcd::archive
