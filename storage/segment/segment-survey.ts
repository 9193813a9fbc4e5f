/** Walks over a segment without stopping at damage, to find its holes. */
import { surveyListed } from '../batch-list/listed-survey.ts';
import { surveyUnlisted } from '../unlisted/unlisted-survey.ts';
import type { Segment } from './segment.ts';
import type { Survey, SurveyedLog, SurveyOptions } from './survey.ts';

/** Rejects only with errors that are not damage, such as a denied permission. */
export function surveySegment(log: SurveyedLog, segment: Segment, options: SurveyOptions): Promise<Survey> {
  const { list } = segment;
  return list === null ? surveyUnlisted(log, segment, options) : surveyListed(log, segment, list, options);
}
