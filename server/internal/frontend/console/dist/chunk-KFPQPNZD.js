import{e as o,f as r}from"./chunk-4BI2M76Y.js";import"./chunk-UDORLH7P.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
